import java.nio.file.*;
import java.util.*;
import java.util.function.Predicate;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Kafka's console tools, each in a process of its own: its exit code, and how many lines it printed. */
final class ConsoleTools {
  private final String topic;
  private final Map<String, Object> outcome = new LinkedHashMap<>();

  private ConsoleTools(String topic) {
    this.topic = topic;
  }

  /** Older versions have some tools elsewhere, and others not at all. */
  static Optional<String> classOf(String tool) {
    return List.of("org.apache.kafka.tools." + tool, "kafka.tools." + tool, "kafka.admin." + tool).stream().filter(name -> {
      try {
        Class.forName(name, false, ConsoleTools.class.getClassLoader());
        return true;
      } catch (ClassNotFoundException error) {
        return false;
      }
    }).findFirst();
  }

  private void run(String what, String tool, String... options) throws Exception {
    run(what, "", each -> true, tool, options);
  }

  /** Counts only lines that are of this run, and not of others in the same cluster. */
  private void list(String what, String tool, String... options) throws Exception {
    run(what, "", each -> each.contains(topic), tool, options);
  }

  private void run(String what, String input, Predicate<String> counts, String tool, String... options) throws Exception {
    var name = classOf(tool);
    if (name.isEmpty()) return;
    var command = new ArrayList<>(List.of("java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(name.get(), "--bootstrap-server", Driver.bootstrap));
    if (Login.DRIVER != null) command.addAll(Login.DRIVER.optionsFor(tool));
    command.addAll(List.of(options));
    var process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    try (var in = process.getOutputStream()) {
      in.write(input.getBytes());
    }
    var out = new String(process.getInputStream().readAllBytes());
    outcome.put(what, process.waitFor() + " " + out.lines().filter(each -> !each.isBlank() && counts.test(each)).count());
  }

  static Object behave(String topic) throws Exception {
    var tools = new ConsoleTools(topic);
    tools.records();
    tools.transactions();
    tools.run("quorum", "MetadataQuorumCommand", "describe", "--status");
    tools.run("log directories", "LogDirsCommand", "--describe", "--topic-list", topic);
    tools.run("election", "LeaderElectionCommand", "--election-type", "preferred", "--topic", topic, "--partition", "0");
    tools.run("delete", "TopicCommand", "--delete", "--topic", topic);
    return tools.outcome;
  }

  static Object share(String topic) throws Exception {
    var tools = new ConsoleTools(topic);
    var command = "consumer.group.ShareGroupCommand";
    Driver.create(topic, 1);
    Driver.send(topic, Driver.numbered(topic, 3, "a", 1));
    tools.run("config", "ConfigCommand", "--alter", "--entity-type", "groups", "--entity-name", topic, "--add-config", "share.auto.offset.reset=by_duration:PT1H");
    tools.run("consume", "consumer.ConsoleShareConsumer", "--topic", topic, "--group", topic, "--max-messages", "3", "--timeout-ms", "30000");
    ShareGroups.untilEmpty(topic);
    Driver.send(topic, Driver.numbered(topic, 2, "b", 1));
    tools.list("list", command, "--list", "--state");
    tools.run("offsets", "", each -> each.matches(".* 0 +[0-3] +2 *"), command, "--describe", "--group", topic);
    tools.run("state", "", each -> each.matches(".* Empty +0 *"), command, "--describe", "--state", "--group", topic);
    tools.run("reset", command, "--reset-offsets", "--to-earliest", "--group", topic, "--topic", topic, "--execute");
    tools.run("performance", "", each -> each.matches(".*, 5,.*"), "ShareConsumerPerformance", "--topic", topic, "--group", topic, "--num-records", "5", "--timeout", "30000");
    ShareGroups.untilEmpty(topic);
    tools.run("delete offsets", "", each -> each.contains("Successful"), command, "--delete-offsets", "--group", topic, "--topic", topic);
    tools.run("delete", "", each -> each.contains("successful"), command, "--delete", "--group", topic);
    return tools.outcome;
  }

  private void records() throws Exception {
    var group = topic + "-g";
    run("create", "TopicCommand", "--create", "--topic", topic, "--partitions", "2");
    run("produce", "a\nb\nc\n", each -> true, "ConsoleProducer", "--topic", topic);
    run("consume", "consumer.ConsoleConsumer", "--topic", topic, "--from-beginning", "--max-messages", "3", "--timeout-ms", "30000", "--group", group);
    list("groups", "GroupsCommand", "--list");
    // The partition that has the records: the consumer may have ended before it had a position in the empty one.
    run("group", "", each -> each.matches(".* 3 +3 +0 .*"), "consumer.group.ConsumerGroupCommand", "--describe", "--group", group);
    run("reset offsets", "consumer.group.ConsumerGroupCommand", "--reset-offsets", "--to-earliest", "--group", group, "--topic", topic, "--execute");
    run("offsets", "GetOffsetShell", "--topic", topic);
    run("configs", "ConfigCommand", "--alter", "--entity-type", "topics", "--entity-name", topic, "--add-config", "retention.ms=1000000");
    var offsets = Files.createTempFile("offsets", ".json");
    Files.writeString(offsets, "{\"version\": 1, \"partitions\": [{\"topic\": \"" + topic + "\", \"partition\": 0, \"offset\": -1}]}");
    run("delete records", "DeleteRecordsCommand", "--offset-json-file", offsets.toString());
    Files.delete(offsets);
  }

  /** In a topic of their own: where the console producer wrote is chance. */
  private void transactions() throws Exception {
    var written = topic + "-transactions";
    var id = topic + "-id";
    Driver.create(written, 1);
    // It must stay open while five JVMs start.
    try (var producer = Driver.transactional(id, "transaction.timeout.ms", 300_000)) {
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(written, "a")).get();
      list("transactions", "TransactionsCommand", "list");
      run("transaction", "TransactionsCommand", "describe", "--transactional-id", id);
      run("producers", "TransactionsCommand", "describe-producers", "--topic", written, "--partition", "0");
      run("abort from nowhere", "TransactionsCommand", "abort", "--topic", written, "--partition", "0", "--start-offset", "9999");
      run("abort", "TransactionsCommand", "abort", "--topic", written, "--partition", "0", "--start-offset", "0");
    }
  }
}
