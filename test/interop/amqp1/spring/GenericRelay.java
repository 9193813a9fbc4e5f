import java.util.concurrent.CompletableFuture;
import org.springframework.amqp.client.AmqpClient;
import org.springframework.amqp.client.annotation.AmqpListener;
import org.springframework.amqp.client.listener.AmqpMessageListenerContainer;
import org.springframework.beans.factory.annotation.*;
import org.springframework.boot.*;
import org.springframework.boot.amqp.autoconfigure.ConnectionOptionsCustomizer;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/** An application on `spring-boot-starter-amqp`. Its client, ProtonJ2, reconnects only on request. */
@SpringBootConfiguration
@EnableAutoConfiguration
public class GenericRelay extends Relay {
  @Value("${queue}") String queue;
  @Autowired AmqpClient client;
  @Autowired ApplicationContext context;

  @Bean
  static ConnectionOptionsCustomizer reconnecting() { return options -> options.reconnectEnabled(true); }

  @AmqpListener(addresses = "/queues/${queue}", autoStartup = "false")
  public void receive(String body) { IO.println("received " + body); }

  CompletableFuture<Boolean> send(String body) { return client.to("/queues/" + queue).body(body).send(); }
  void startListener() { context.getBean(AmqpMessageListenerContainer.class).start(); }

  public static void main(String[] args) { SpringApplication.run(GenericRelay.class, args); }
}
