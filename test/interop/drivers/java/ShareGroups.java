import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Share groups (KIP-932). Each behaviour's group is named like its topic. */
final class ShareGroups {
  static String configure(String group, String... pairs) throws Exception {
    var changes = new ArrayList<AlterConfigOp>();
    for (int at = 0; at < pairs.length; at += 2) changes.add(new AlterConfigOp(new ConfigEntry(pairs[at], pairs[at + 1]), AlterConfigOp.OpType.SET));
    return Driver.told(Driver.admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), changes)).all());
  }

  static KafkaShareConsumer<String, String> member(String topic, Object... more) {
    var config = Driver.config("group.id", topic, "share.acknowledgement.mode", "explicit");
    config.putAll(Driver.config(more));
    var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    return consumer;
  }

  static List<ConsumerRecord<String, String>> poll(KafkaShareConsumer<String, String> consumer) throws Exception {
    var found = new ArrayList<ConsumerRecord<String, String>>();
    Driver.until("records", () -> {
      consumer.poll(Duration.ofMillis(100)).forEach(found::add);
      return !found.isEmpty();
    });
    return found;
  }

  static String delivery(ConsumerRecord<String, String> record) {
    return record.value() + " #" + record.deliveryCount().orElseThrow();
  }

  static List<String> commit(KafkaShareConsumer<String, String> consumer) {
    return consumer.commitSync().values().stream().map(error -> error.map(Driver::errorName).orElse("ok")).distinct().toList();
  }

  /** Takes at least `count` deliveries and acknowledges each as `decide` says. */
  static List<String> take(KafkaShareConsumer<String, String> consumer, int count, Function<ConsumerRecord<String, String>, AcknowledgeType> decide) throws Exception {
    var seen = new ArrayList<String>();
    while (seen.size() < count) {
      for (var record : poll(consumer)) {
        seen.add(delivery(record));
        consumer.acknowledge(record, decide.apply(record));
      }
      commit(consumer).stream().filter(result -> !result.equals("ok")).forEach(seen::add);
    }
    return seen.stream().sorted().toList();
  }

  static List<String> accept(KafkaShareConsumer<String, String> consumer, int count) throws Exception {
    return take(consumer, count, record -> AcknowledgeType.ACCEPT);
  }

  private static void prepare(String topic, int records, String... configs) throws Exception {
    Driver.create(topic, 1);
    configure(topic, "share.auto.offset.reset", "earliest");
    if (configs.length > 0) configure(topic, configs);
    Driver.send(topic, Driver.numbered(topic, records, "a", 1), "linger.ms", 200);
  }

  static Object acknowledge(String topic) throws Exception {
    prepare(topic, 6);
    var outcome = new LinkedHashMap<String, Object>();
    try (var consumer = member(topic)) {
      outcome.put("first", take(consumer, 10, record -> record.offset() == 1 ? AcknowledgeType.RELEASE : record.offset() == 3 ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT));
      outcome.put("lock", consumer.acquisitionLockTimeoutMs().orElse(-1));
    }
    Driver.send(topic, Driver.numbered(topic, 5, "b", 1), "linger.ms", 200);
    try (var consumer = member(topic, "share.acquire.mode", "record_limit", "max.poll.records", 2)) {
      outcome.put("record limit, closed without acknowledging", poll(consumer).stream().map(ShareGroups::delivery).toList());
    }
    try (var consumer = member(topic)) {
      // The closed member may have prefetched the later records, so their delivery counts vary.
      var seen = accept(consumer, 5);
      outcome.put("next member", List.of(seen.subList(0, 2), seen.size()));
    }
    return outcome;
  }

  static Object members(String topic) throws Exception {
    Driver.create(topic, 2);
    Driver.send(topic, Driver.numbered(topic, 2, "before", 2));
    var seen = new ConcurrentLinkedQueue<String>();
    var served = ConcurrentHashMap.<Integer>newKeySet();
    var probed = ConcurrentHashMap.<Integer>newKeySet();
    var stop = new CountDownLatch(1);
    var pool = Executors.newFixedThreadPool(3);
    var running = new ArrayList<Future<?>>();
    for (int id : List.of(0, 1, 2)) running.add(pool.submit(() -> {
      try (var consumer = member(topic, "share.acknowledgement.mode", "implicit")) {
        while (stop.getCount() > 0) for (var record : consumer.poll(Duration.ofMillis(100))) {
          served.add(id);
          if (record.value().startsWith("probe")) probed.add(record.partition());
          else seen.add(record.value());
        }
      }
    }));
    try (var producer = Driver.producer("batch.size", 200, "compression.type", "gzip")) {
      Driver.until("every member and partition is served", () -> {
        Driver.numbered(topic, 2, "probe", 2).forEach(producer::send);
        return served.size() == 3 && probed.size() == 2;
      });
      Driver.numbered(topic, 3000, "a", 2).forEach(producer::send);
      Driver.until("all records", () -> new HashSet<>(seen).size() >= 3000);
    } finally {
      stop.countDown();
      for (var each : running) each.get();
    }
    return Map.of("deliveries", seen.size(), "from before the group", seen.stream().filter(value -> value.startsWith("before")).count());
  }

  static Object locks(String topic) throws Exception {
    prepare(topic, 2, "share.record.lock.duration.ms", "15000");
    var outcome = new LinkedHashMap<String, Object>();
    try (var renewing = member(topic, "share.acquire.mode", "record_limit", "max.poll.records", 1); var slow = member(topic); var other = member(topic)) {
      var kept = poll(renewing).get(0);
      var lost = poll(slow).get(0);
      outcome.put("held", List.of(delivery(kept), delivery(lost)));
      Thread.sleep(8000);
      renewing.acknowledge(kept, AcknowledgeType.RENEW);
      outcome.put("renew", commit(renewing));
      var taken = poll(other);
      outcome.put("after the lock expired", taken.stream().map(ShareGroups::delivery).toList());
      slow.acknowledge(lost, AcknowledgeType.ACCEPT);
      outcome.put("late acknowledgement", commit(slow));
      taken.forEach(other::acknowledge);
      outcome.put("new holder", commit(other));
      outcome.put("renewed", accept(renewing, 1));
    }
    return outcome;
  }

  static Object transactions(String topic) throws Exception {
    prepare(topic, 1, "share.isolation.level", "read_committed");
    try (var producer = Driver.transactional(topic); var consumer = member(topic)) {
      Driver.write(producer, topic, "aborted", 1, false);
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "committed")).get();
      var before = accept(consumer, 1);
      var open = consumer.poll(Duration.ofSeconds(1)).count();
      producer.commitTransaction();
      return Map.of("before", before, "while open", open, "after", accept(consumer, 1));
    }
  }

  private static ShareGroupDescription describe(String group) throws Exception {
    return Driver.admin.describeShareGroups(List.of(group)).all().get().get(group);
  }

  static void untilEmpty(String group) throws Exception {
    Driver.until("an empty group", () -> Driver.calmly(() -> describe(group).groupState() == GroupState.EMPTY));
  }

  private static List<String> offsets(String group) throws Exception {
    var found = Driver.admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec())).partitionsToOffsetInfo(group).get();
    return found.values().stream().map(info -> info == null ? "none" : info.startOffset() + " lag " + info.lag().orElse(-1L)).toList();
  }

  static Object admin(String topic) throws Exception {
    prepare(topic, 6);
    var admin = Driver.admin;
    var partition = new TopicPartition(topic, 0);
    var outcome = new LinkedHashMap<String, Object>();
    outcome.put("share.version", admin.describeFeatures().featureMetadata().get().finalizedFeatures().get("share.version").maxVersionLevel());
    var resource = new ConfigResource(ConfigResource.Type.GROUP, topic + "-unset");
    var defaults = new TreeMap<String, String>();
    for (var entry : admin.describeConfigs(List.of(resource)).all().get().get(resource).entries())
      if (entry.name().startsWith("share.") && !entry.name().startsWith("share.assign")) defaults.put(entry.name(), entry.value());
    outcome.put("defaults", defaults);
    outcome.put("bad configs", List.of(configure(topic, "share.record.lock.duration.ms", "1000"), configure(topic, "share.delivery.count.limit", "11"), configure(topic, "share.auto.offset.reset", "by_duration:1h")));
    outcome.put("describe unknown", Driver.told(admin.describeShareGroups(List.of(topic + "-none")).all()));
    try (var consumer = member(topic, "client.id", "worker")) {
      accept(consumer, 6);
      var group = describe(topic);
      var only = group.members().iterator().next();
      outcome.put("described", List.of(group.groupState().toString(), only.clientId(), only.assignment().topicPartitions().toString()));
      outcome.put("listed", admin.listGroups(ListGroupsOptions.forShareGroups()).all().get().stream().filter(each -> each.groupId().equals(topic)).map(each -> each.type().orElseThrow() + " " + each.protocol() + " " + each.groupState().orElseThrow()).toList());
      outcome.put("with members", List.of(Driver.told(admin.alterShareGroupOffsets(topic, Map.of(partition, 0L)).all()), Driver.told(admin.deleteShareGroupOffsets(topic, Set.of(topic)).all()), Driver.told(admin.deleteShareGroups(List.of(topic)).all())));
    }
    untilEmpty(topic);
    Driver.send(topic, Driver.numbered(topic, 2, "b", 1));
    // Kafka stores the start offset one write late.
    outcome.put("lag", offsets(topic).stream().map(each -> each.replaceAll(".* ", "")).toList());
    outcome.put("as a consumer group", List.of(Driver.told(admin.describeConsumerGroups(List.of(topic)).all()), Driver.told(admin.alterConsumerGroupOffsets(topic, Map.of(partition, new OffsetAndMetadata(1))).all())));
    outcome.put("alter", List.of(Driver.told(admin.alterShareGroupOffsets(topic, Map.of(partition, 4L)).all()), offsets(topic)));
    outcome.put("alter unknown partition", Driver.told(admin.alterShareGroupOffsets(topic, Map.of(new TopicPartition(topic, 7), 0L)).all()));
    outcome.put("alter new group", List.of(Driver.told(admin.alterShareGroupOffsets(topic + "-new", Map.of(partition, 2L)).all()), offsets(topic + "-new")));
    try (var consumer = member(topic)) {
      outcome.put("after alter", accept(consumer, 4));
    }
    untilEmpty(topic);
    outcome.put("delete offsets", List.of(Driver.told(admin.deleteShareGroupOffsets(topic, Set.of(topic)).all()), offsets(topic), Driver.told(admin.deleteShareGroupOffsets(topic, Set.of(topic)).all())));
    outcome.put("delete", List.of(Driver.told(admin.deleteShareGroups(List.of(topic)).all()), Driver.told(admin.deleteShareGroups(List.of(topic)).all())));
    return outcome;
  }
}
