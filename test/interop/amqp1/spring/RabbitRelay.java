import java.util.concurrent.CompletableFuture;
import org.springframework.amqp.core.*;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.amqp.rabbitmq.client.RabbitAmqpTemplate;
import org.springframework.beans.factory.annotation.*;
import org.springframework.boot.*;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;

/** An application on `spring-boot-starter-amqp-rabbitmq`, with its defaults. */
@SpringBootConfiguration
@EnableAutoConfiguration
public class RabbitRelay extends Relay {
  @Value("${queue}") String queue;
  @Autowired RabbitAmqpTemplate template;
  @Autowired RabbitListenerEndpointRegistry listeners;

  @Bean
  static Queue declared(@Value("${queue}") String name) { return QueueBuilder.durable(name).quorum().build(); }

  @RabbitListener(id = "relay", queues = "${queue}", autoStartup = "false")
  public void receive(String body) { IO.println("received " + body); }

  CompletableFuture<Boolean> send(String body) { return template.convertAndSend(queue, body); }
  void startListener() { listeners.getListenerContainer("relay").start(); }

  public static void main(String[] args) { SpringApplication.run(RabbitRelay.class, args); }
}
