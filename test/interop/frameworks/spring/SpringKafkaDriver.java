// Spring Kafka under Spring Boot: a declared topic, transactions, a listener, and retry topics that end in a dead-letter topic.
import java.util.*;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.*;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.*;

@EnableAutoConfiguration
public class SpringKafkaDriver extends Steps {
  static final List<String> SEEN = new CopyOnWriteArrayList<>();
  /** Spring Cloud Stream, which shares the class path, changes these defaults to bytes. */
  static final String[] STRING_VALUES = {
    "--spring.kafka.producer.value-serializer=org.apache.kafka.common.serialization.StringSerializer",
    "--spring.kafka.consumer.value-deserializer=org.apache.kafka.common.serialization.StringDeserializer"};

  @Bean
  NewTopic orders() {
    return TopicBuilder.name(NAME).partitions(1).build();
  }

  @RetryableTopic(attempts = "3")
  @KafkaListener(topics = "${topic}", groupId = "${topic}")
  void listen(String value) {
    SEEN.add(value);
    if (value.equals("poison")) throw new IllegalStateException("expected");
  }

  public static void main(String[] args) {
    run(() -> {
      var context = new SpringApplicationBuilder(SpringKafkaDriver.class).properties(Map.of("topic", NAME, "logging.level.root", "warn",
          "spring.kafka.bootstrap-servers", args[0], "spring.kafka.consumer.auto-offset-reset", "earliest",
          "spring.kafka.consumer.isolation-level", "read_committed")).run(STRING_VALUES);
      var factory = new DefaultKafkaProducerFactory<String, String>(context.getBean(ProducerFactory.class).getConfigurationProperties());
      factory.setTransactionIdPrefix(NAME);
      var template = new KafkaTemplate<>(factory);
      try {
        template.executeInTransaction(operations -> {
          operations.send(NAME, "aborted").join();
          throw new IllegalArgumentException("expected");
        });
      } catch (IllegalArgumentException failure) {
        show("rollback", failure.getMessage());
      }
      template.executeInTransaction(operations -> List.of(operations.send(NAME, "committed"), operations.send(NAME, "poison")));
      show("dead-letter topic", readUntil(args[0], NAME + "-dlt", "poison"));
      show("deliveries", SEEN);
      context.close();
    });
  }
}
