import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.concurrent.*;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.*;

/**
 * A client for the crash test. Arguments: the name server and the topic. Reads `publish BODY` and `consume` from its input, and
 * prints `ready`, `confirmed BODY`, `refused BODY` and `received BODY`.
 */
public class Relay extends Clients {
  static void publish(DefaultMQProducer producer, String topic, String body) {
    try {
      boolean isStored = producer.send(message(topic, body)).getSendStatus() == SendStatus.SEND_OK;
      System.out.println((isStored ? "confirmed " : "refused ") + body);
    } catch (Exception error) {
      System.out.println("refused " + body);
    }
  }

  static void consume(String topic) throws Exception {
    DefaultMQPushConsumer consumer = consumer("failover");
    // Unlike the other names, the same in every process.
    consumer.setConsumerGroup("failover");
    consumer.setPersistConsumerOffsetInterval(500);
    consumer.subscribe(topic, "*");
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
      messages.forEach(each -> System.out.println("received " + body(each)));
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    consumer.start();
  }

  public static void main(String[] arguments) throws Exception {
    nodes = new String[] {arguments[0]};
    // Without a name server, the client would ask a public web address for one.
    System.setProperty("rocketmq.namesrv.addr", nodes[0]);
    String topic = arguments[1];
    DefaultMQProducer producer = producer(null);
    ExecutorService threads = Executors.newCachedThreadPool();
    System.out.println("ready");
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String body = line.substring(line.indexOf(' ') + 1);
      if (line.startsWith("publish ")) threads.execute(() -> publish(producer, topic, body));
      else {
        consume(topic);
        System.out.println("ready");
      }
    }
    Runtime.getRuntime().halt(0);
  }
}
