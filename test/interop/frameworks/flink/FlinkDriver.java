// A Flink job from topic to topic with an exactly-once sink. It fails once and restarts from its last checkpoint.
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.*;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

public class FlinkDriver extends Steps {
  static final AtomicBoolean FAILED = new AtomicBoolean();

  static String upper(String value) {
    if (value.equals("d") && !FAILED.getAndSet(true)) throw new IllegalStateException("expected");
    return value.toUpperCase();
  }

  public static void main(String[] args) {
    run(() -> {
      String in = topic(args[0], "-in"), out = topic(args[0], "-out");
      var source = KafkaSource.<String>builder().setBootstrapServers(args[0]).setTopics(in).setGroupId(NAME)
          .setStartingOffsets(OffsetsInitializer.earliest()).setValueOnlyDeserializer(new SimpleStringSchema()).build();
      var sink = KafkaSink.<String>builder().setBootstrapServers(args[0]).setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
          .setTransactionalIdPrefix(NAME).setProperty("transaction.timeout.ms", "600000")
          .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder().setTopic(out).setValueSerializationSchema(new SimpleStringSchema()).build())
          .build();
      var flink = StreamExecutionEnvironment.createLocalEnvironment(1, Configuration.fromMap(Map.of("rest.bind-address", "127.0.0.1")));
      flink.enableCheckpointing(1000);
      flink.fromSource(source, WatermarkStrategy.noWatermarks(), "in").map(FlinkDriver::upper).sinkTo(sink);
      var job = flink.executeAsync();
      send(args[0], in, "a", "b");
      show("first checkpoint", readUntil(args[0], out, "B"));
      send(args[0], in, "c", "d", "e");
      show("after a failure", readUntil(args[0], out, "E") + " " + FAILED.get());
      job.cancel().get();
    });
  }
}
