// Spring Cloud Stream's Kafka binder: it creates the topics of a function, retries a failing record and sends it to a dead-letter topic.
import java.util.Map;
import java.util.function.Function;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;

@EnableAutoConfiguration
public class CloudStreamDriver extends Steps {
  @Bean
  Function<String, String> upper() {
    return value -> {
      if (value.equals("poison")) throw new IllegalStateException("expected");
      return value.toUpperCase();
    };
  }

  public static void main(String[] args) {
    run(() -> {
      String stream = "spring.cloud.stream.";
      var context = new SpringApplicationBuilder(CloudStreamDriver.class).properties(Map.of("logging.level.root", "warn",
          stream + "kafka.binder.brokers", args[0], "spring.kafka.bootstrap-servers", args[0], "spring.cloud.function.definition", "upper",
          stream + "bindings.upper-in-0.destination", NAME + "-in", stream + "bindings.upper-in-0.group", NAME,
          stream + "bindings.upper-out-0.destination", NAME + "-out", stream + "kafka.bindings.upper-in-0.consumer.enable-dlq", "true",
          stream + "kafka.bindings.upper-in-0.consumer.dlq-name", NAME + "-dlq")).run();
      send(args[0], NAME + "-in", "a", "poison", "b");
      show("function", readUntil(args[0], NAME + "-out", "B"));
      show("dead-letter topic", readUntil(args[0], NAME + "-dlq", "poison"));
      context.close();
    });
  }
}
