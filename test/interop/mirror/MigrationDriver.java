// Stock Kafka clients that use the source, and the target after the promotion. `main.ts` sends one command per line:
// "load", "grow", "stop" and "verify". Each is answered with a line "done ...". A failed check ends the process with 1.
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

public class MigrationDriver {
  static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");
  static final List<String> CONSUMED = List.of("orders", "secure-orders");
  static final Map<String, Map<String, String>> TOPICS = Map.of(
      "orders", Map.of("retention.ms", "86400000"),
      "secure-orders", Map.of(),
      "stamped", Map.of("message.timestamp.type", "LogAppendTime"),
      "trimmed", Map.of(),
      "compacted", Map.of("cleanup.policy", "compact", "segment.ms", "500", "min.cleanable.dirty.ratio", "0.01"));
  static final Set<String> processed = ConcurrentHashMap.newKeySet();
  static final Set<String> committed = ConcurrentHashMap.newKeySet();
  static final List<Thread> threads = new ArrayList<>();
  static volatile boolean stopped, grown;
  static String source, target;

  interface Work {
    void run() throws Exception;
  }

  public static void main(String[] args) {
    source = args[0];
    target = args[1];
    guarded(() -> {
      for (var in = new Scanner(System.in); in.hasNextLine(); ) {
        String result = switch (in.nextLine()) {
          case "load" -> load();
          case "grow" -> grow();
          case "stop" -> stop();
          default -> verify();
        };
        System.out.println("done " + result);
      }
    });
    Runtime.getRuntime().halt(0);
  }

  static void guarded(Work work) {
    try {
      work.run();
    } catch (Throwable failure) {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  static void background(Work work) {
    threads.add(new Thread(() -> guarded(work)));
    threads.get(threads.size() - 1).start();
  }

  static void check(boolean holds, String failure) {
    if (!holds) throw new IllegalStateException(failure);
  }

  static Admin admin(String bootstrap) {
    return Admin.create(Map.of("bootstrap.servers", bootstrap, "default.api.timeout.ms", 180_000));
  }

  static KafkaProducer<String, String> producer(String bootstrap, String key, String value) {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "max.block.ms", 120_000, key, value);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  static KafkaConsumer<String, String> consumer(String bootstrap, String isolation, String group) {
    var config = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap, "isolation.level", isolation,
        "enable.auto.commit", false, "auto.offset.reset", "earliest", "max.poll.records", group == null ? 5000 : 20));
    if (group != null) config.put("group.id", group);
    return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
  }

  static ProducerRecord<String, String> record(String topic, Integer partition, String key, String value) {
    var record = new ProducerRecord<>(topic, partition, System.currentTimeMillis() - 1000, key, value);
    record.headers().add("trace", String.valueOf(value).getBytes(StandardCharsets.UTF_8)).add("empty", null);
    return record;
  }

  /** Returns when one log starts inside a batch and another has gaps, so that the mirror begins with both. */
  static String load() throws Exception {
    try (var admin = admin(source); var producer = producer(source, "linger.ms", "50")) {
      while (admin.describeCluster().nodes().get().size() < source.split(",").length) Thread.sleep(200);
      admin.createTopics(TOPICS.entrySet().stream()
          .map(topic -> new NewTopic(topic.getKey(), Optional.of(3), Optional.empty()).configs(topic.getValue())).toList()).all().get();
      for (int number = 0; number < 100; number++) producer.send(record("trimmed", number % 2, null, "old " + number));
      producer.flush();
      admin.deleteRecords(Map.of(new TopicPartition("trimmed", 0), RecordsToDelete.beforeOffset(17),
          new TopicPartition("trimmed", 1), RecordsToDelete.beforeOffset(50))).all().get();
    }
    background(MigrationDriver::transact);
    for (String codec : CODECS) background(() -> produce(codec));
    background(MigrationDriver::consume);
    for (var first = new TopicPartition("compacted", 0); ; Thread.sleep(1000)) {
      var records = read(source, first, "read_uncommitted");
      if (!records.isEmpty() && records.lastKey() >= records.size() && !processed.isEmpty()) return "the source is in use";
    }
  }

  /** One transaction in four aborts. */
  static void transact() throws Exception {
    try (var producer = producer(source, "transactional.id", "billing")) {
      producer.initTransactions();
      for (int number = 0; !stopped; number++) {
        var values = new ArrayList<String>();
        producer.beginTransaction();
        for (int index = 0; index < 12; index++) {
          values.add("order " + number + "." + index);
          producer.send(record(CONSUMED.get(index % 2), index % 3, "key " + index, values.get(index)));
        }
        producer.send(record("compacted", null, "total " + number % 5, "total " + number));
        producer.flush();
        Thread.sleep(30);
        try {
          if (number % 4 != 3) {
            producer.commitTransaction();
            committed.addAll(values);
            continue;
          }
        } catch (KafkaException failure) {
          System.err.println("aborting after " + failure);
        }
        producer.abortTransaction();
      }
    }
  }

  static void produce(String codec) throws Exception {
    try (var producer = producer(source, "compression.type", codec)) {
      for (int number = 0; !stopped; number++, Thread.sleep(100)) {
        for (int index = 0; index < 5; index++) {
          String value = codec + " " + number + "." + index;
          producer.send(record("stamped", grown ? 3 + index % 2 : index % 3, null, value));
          producer.send(record("compacted", null, codec + (number + index) % 7, number % 9 == 0 ? null : value));
        }
        producer.send(record("trimmed", 0, null, codec + number));
        if (grown) producer.send(record("late", null, codec, codec + number));
        producer.flush();
      }
    }
  }

  /** Stays behind the producer, so that the group has records left at the promotion. */
  static void consume() throws Exception {
    try (var consumer = consumer(source, "read_committed", "shipping")) {
      consumer.subscribe(CONSUMED);
      for (boolean last = false, rejoins = false; !last; Thread.sleep(200)) {
        last = stopped;
        if (!rejoins && committed.size() - processed.size() < 80) continue;
        rejoins = false;
        consumer.poll(Duration.ofMillis(200)).forEach(record -> processed.add(record.value()));
        try {
          consumer.commitSync();
        } catch (CommitFailedException | org.apache.kafka.common.errors.RebalanceInProgressException rebalancing) {
          last = false;
          rejoins = true;
        }
      }
    }
  }

  static String grow() throws Exception {
    try (var admin = admin(source)) {
      admin.createTopics(List.of(new NewTopic("late", Optional.of(2), Optional.empty()))).all().get();
      admin.createPartitions(Map.of("stamped", NewPartitions.increaseTo(5))).all().get();
    }
    grown = true;
    return "added a topic and two partitions";
  }

  static String stop() throws Exception {
    stopped = true;
    for (var thread : threads) thread.join();
    return committed.size() + " orders are committed, and the group has processed " + processed.size();
  }

  record Stored(String key, String rest) {}

  static TreeMap<Long, Stored> read(String bootstrap, TopicPartition partition, String isolation) {
    var records = new TreeMap<Long, Stored>();
    try (var consumer = consumer(bootstrap, isolation, null)) {
      consumer.assign(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < end) {
        for (var record : consumer.poll(Duration.ofMillis(50))) {
          var rest = new StringJoiner(" ").add(record.value()).add(record.timestampType() + "=" + record.timestamp());
          for (var header : record.headers()) rest.add(header.key() + "=" + Arrays.toString(header.value()));
          records.put(record.offset(), new Stored(record.key(), rest.toString()));
        }
      }
      consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
    return records;
  }

  /** In a compacted topic, either side may lack a record whose key has a newer one. */
  static int compare(TopicPartition partition, String isolation) {
    var originals = read(source, partition, isolation);
    var copies = read(target, partition, isolation);
    var newest = new HashMap<String, Long>();
    if (partition.topic().equals("compacted")) originals.forEach((offset, record) -> newest.put(record.key(), offset));
    var offsets = new TreeSet<>(originals.keySet());
    offsets.addAll(copies.keySet());
    for (long offset : offsets) {
      Stored original = originals.get(offset), copy = copies.get(offset), either = original == null ? copy : original;
      if ((original == null || copy == null) && newest.getOrDefault(either.key(), -1L) > offset) continue;
      // Compaction also removes aborted records.
      if ((original == null || copy == null) && !newest.isEmpty() && isolation.equals("read_uncommitted")) continue;
      check(Objects.equals(original, copy), partition + "@" + offset + " " + isolation + ": " + original + " became " + copy);
    }
    return copies.size();
  }

  static String verify() throws Exception {
    var partitions = new ArrayList<TopicPartition>();
    try (var from = admin(source); var to = admin(target)) {
      for (var topic : from.describeTopics(from.listTopics().names().get()).allTopicNames().get().values())
        for (var partition : topic.partitions()) partitions.add(new TopicPartition(topic.name(), partition.partition()));
      for (var topic : TOPICS.entrySet()) {
        var resource = new org.apache.kafka.common.config.ConfigResource(org.apache.kafka.common.config.ConfigResource.Type.TOPIC, topic.getKey());
        var configs = to.describeConfigs(List.of(resource)).all().get().get(resource);
        topic.getValue().forEach((key, value) -> check(value.equals(configs.get(key).value()), topic.getKey() + " has " + configs.get(key)));
      }
    }
    int records = 0;
    for (var partition : partitions) {
      records += compare(partition, "read_uncommitted");
      compare(partition, "read_committed");
    }
    int left = resumeGroup();
    writeToTarget(partitions);
    return records + " records in " + partitions.size() + " partitions are equal; the group read the remaining " + left
        + " orders once; new producers lost nothing";
  }

  static int resumeGroup() {
    var left = new HashSet<>(committed);
    left.removeAll(processed);
    int count = left.size();
    check(count > 0, "the group had nothing left to read");
    try (var consumer = consumer(target, "read_committed", "shipping")) {
      consumer.subscribe(CONSUMED);
      for (long end = System.currentTimeMillis() + 120_000; !left.isEmpty(); ) {
        check(System.currentTimeMillis() < end, "the group skipped " + left.size() + " orders");
        for (var record : consumer.poll(Duration.ofMillis(200)))
          check(left.remove(record.value()), "the group got " + record.value() + ", which it had processed or which was aborted");
      }
      consumer.commitSync();
    }
    return count;
  }

  /** The target hands out the same producer ids as the source did. */
  static void writeToTarget(List<TopicPartition> partitions) throws Exception {
    var written = new HashMap<String, Future<RecordMetadata>>();
    for (int number = 0; number < 8; number++) {
      boolean transactional = number == 1;
      try (var producer = transactional ? producer(target, "transactional.id", "billing") : producer(target, "acks", "all")) {
        if (transactional) producer.initTransactions();
        if (transactional) producer.beginTransaction();
        for (var partition : partitions) {
          String key = "new " + number + " " + partition;
          written.put(key, producer.send(record(partition.topic(), partition.partition(), key, key)));
        }
        if (transactional) producer.commitTransaction();
      }
    }
    Thread.sleep(500);
    for (var partition : partitions) {
      var records = read(target, partition, "read_committed");
      for (int number = 0; number < 8; number++) {
        String key = "new " + number + " " + partition;
        var stored = records.get(written.get(key).get().offset());
        check(stored != null && key.equals(stored.key()), key + " was acknowledged, but its offset holds " + stored);
      }
    }
  }
}
