// MirrorMaker 2 from the first cluster to the second: records, a topic config and a group's offset.
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.connect.mirror.MirrorMaker;

public class MirrorDriver extends Steps {
  static Map<String, String> config(String source, String target, String topic) {
    var config = new HashMap<>(Map.of("clusters", NAME + ",b" + NAME, NAME + ".bootstrap.servers", source, "b" + NAME + ".bootstrap.servers", target,
        NAME + "->b" + NAME + ".enabled", "true", "topics", topic, "groups", NAME, "offset.lag.max", "0",
        "sync.group.offsets.enabled", "true", "emit.heartbeats.enabled", "false", "plugin.discovery", "service_load"));
    for (String task : List.of("sync.group.offsets", "emit.checkpoints", "refresh.groups")) config.put(task + ".interval.seconds", "1");
    for (String kind : List.of("", "checkpoints.topic.", "offset-syncs.topic.", "config.storage.", "offset.storage.", "status.storage."))
      config.put(kind + "replication.factor", "-1");
    return config;
  }

  public static void main(String[] args) {
    run(() -> {
      Admin source = admin(args[0]), target = admin(args[1]);
      String topic = NAME + "-orders", copy = NAME + "." + topic;
      source.createTopics(List.of(new NewTopic(topic, Optional.of(1), Optional.empty()).configs(Map.of("retention.ms", "86400000")))).all().get();
      send(args[0], topic, "a", "b", "c");
      source.alterConsumerGroupOffsets(NAME, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(3))).all().get();

      new MirrorMaker(config(args[0], args[1], topic), List.of("b" + NAME)).start();
      show("records", readUntil(args[1], copy, "c"));
      var resource = new ConfigResource(ConfigResource.Type.TOPIC, copy);
      show("topic config", target.describeConfigs(List.of(resource)).all().get().get(resource).get("retention.ms").value());
      until("the group's offset", () -> {
        var offset = target.listConsumerGroupOffsets(NAME).partitionsToOffsetAndMetadata().get().get(new TopicPartition(copy, 0));
        return offset != null && offset.offset() == 3;
      });
      show("group offset", "translated");
    });
  }
}
