// What the drivers share: unique names, plain Kafka clients to feed and read topics, and printing outcomes.
import java.time.Duration;
import java.util.*;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

class Steps {
  static final String NAME = "fw" + Long.toHexString(System.nanoTime());
  static final long DEADLINE_MS = 150_000;

  interface Driver {
    void run() throws Exception;
  }

  /** Exits afterwards, because the frameworks leave threads running. */
  static void run(Driver driver) {
    try {
      driver.run();
    } catch (Throwable failure) {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
    Runtime.getRuntime().halt(0);
  }

  static void show(String step, Object outcome) {
    System.out.println("[\"" + step + "\",\"" + String.valueOf(outcome).replace(NAME, "N") + "\"]");
  }

  static void until(String what, Callable<Boolean> condition) throws Exception {
    for (long end = System.currentTimeMillis() + DEADLINE_MS; !condition.call(); Thread.sleep(100))
      if (System.currentTimeMillis() > end) throw new IllegalStateException("timed out waiting for " + what);
  }

  static Admin admin(String bootstrap) {
    return Admin.create(Map.of("bootstrap.servers", bootstrap));
  }

  static String topic(String bootstrap, String suffix) throws Exception {
    try (var admin = admin(bootstrap)) {
      admin.createTopics(List.of(new NewTopic(NAME + suffix, Optional.of(1), Optional.empty()))).all().get();
    }
    return NAME + suffix;
  }

  static void send(String bootstrap, String topic, String... values) throws Exception {
    try (var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", bootstrap), new StringSerializer(), new StringSerializer())) {
      for (String value : values) producer.send(new ProducerRecord<>(topic, value)).get();
    }
  }

  /** The committed values from the start of a topic, once they include `last`. */
  static List<String> readUntil(String bootstrap, String topic, String last) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "isolation.level", "read_committed",
        "auto.offset.reset", "earliest", "allow.auto.create.topics", "false");
    var values = new ArrayList<String>();
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(new org.apache.kafka.common.TopicPartition(topic, 0)));
      until(last + " in " + topic, () -> {
        consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(record.value()));
        return values.contains(last);
      });
    }
    return values;
  }
}
