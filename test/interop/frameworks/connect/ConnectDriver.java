// A distributed Connect worker: an exactly-once file source and a file sink, which both resume after a restart of the worker.
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.connect.cli.ConnectDistributed;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorInfo;
import org.apache.kafka.connect.util.FutureCallback;

public class ConnectDriver extends Steps {
  static Map<String, String> worker(String bootstrap) {
    var config = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "group.id", NAME, "listeners", "http://127.0.0.1:0",
        "exactly.once.source.support", "enabled", "plugin.discovery", "service_load", "scheduled.rebalance.max.delay.ms", "0"));
    for (String part : List.of("key", "value")) config.put(part + ".converter", "org.apache.kafka.connect.storage.StringConverter");
    for (String store : List.of("config", "offset", "status")) {
      config.put(store + ".storage.topic", NAME + "-" + store);
      config.put(store + ".storage.replication.factor", "-1");
    }
    return config;
  }

  public static void main(String[] args) {
    run(() -> {
      String topic = topic(args[0], "-lines");
      Path in = Files.writeString(Files.createTempFile("connect", ".in"), "a\nb\n");
      Path out = Files.createTempFile("connect", ".out");
      var connect = new ConnectDistributed().startConnect(worker(args[0]));
      for (var config : List.of(
          Map.of("name", NAME + "-source", "connector.class", "FileStreamSource", "file", in.toString(), "topic", topic),
          Map.of("name", NAME + "-sink", "connector.class", "FileStreamSink", "file", out.toString(), "topics", topic))) {
        var created = new FutureCallback<Herder.Created<ConnectorInfo>>();
        connect.herder().putConnectorConfig(config.get("name"), config, false, created);
        created.get();
      }
      until("the sink", () -> Files.readAllLines(out).contains("b"));
      show("file to topic to file", Files.readAllLines(out));
      connect.stop();

      Files.writeString(in, "c\n", StandardOpenOption.APPEND);
      connect = new ConnectDistributed().startConnect(worker(args[0]));
      show("topic after a restart", readUntil(args[0], topic, "c"));
      until("the sink", () -> Files.readAllLines(out).contains("c"));
      show("file after a restart", Files.readAllLines(out));
      connect.stop();
      Files.delete(in);
      Files.delete(out);
    });
  }
}
