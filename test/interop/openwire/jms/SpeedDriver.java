import jakarta.jms.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.LongAdder;
import org.apache.activemq.ActiveMQConnectionFactory;

/**
 * For each input line `MODE SECONDS ADDRESS...`, prints the persistent messages a second that pass through a new queue, from the first
 * send to the last receive. Each producer and consumer has its own connection with the client's defaults.
 */
public class SpeedDriver {
  static final int CLIENTS = 16, DRAIN_SECONDS = 120;
  static final byte[] BODY = new byte[1024];

  static double round(String mode, double seconds, List<String> addresses) throws Exception {
    boolean isTransacted = !mode.equals("plain");
    String name = UUID.randomUUID().toString();
    List<Connection> connections = new ArrayList<>();
    List<Callable<Void>> producers = new ArrayList<>();
    var sent = new LongAdder();
    var received = new Semaphore(0);
    for (int index = 0; index < 2 * CLIENTS; index++) {
      Connection connection = new ActiveMQConnectionFactory("tcp://" + addresses.get(index % addresses.size())).createConnection();
      connections.add(connection);
      connection.setExceptionListener(SpeedDriver::fail);
      connection.start();
      Session session = connection.createSession(isTransacted, Session.AUTO_ACKNOWLEDGE);
      MessageProducer producer = session.createProducer(session.createQueue(index < CLIENTS ? name : name + ".out"));
      if (index < CLIENTS) producers.add(() -> {
        for (long start = System.nanoTime(); System.nanoTime() - start < seconds * 1e9; sent.increment()) {
          BytesMessage message = session.createBytesMessage();
          message.writeBytes(BODY);
          producer.send(message);
          if (isTransacted) session.commit();
        }
        return null;
      });
      else session.createConsumer(session.createQueue(name)).setMessageListener(message -> {
        try {
          if (mode.equals("relay")) producer.send(message);
          if (isTransacted) session.commit();
          received.release();
        } catch (JMSException error) {
          fail(error);
        }
      });
    }
    var pool = Executors.newFixedThreadPool(CLIENTS);
    long start = System.nanoTime();
    for (var each : pool.invokeAll(producers)) each.get();
    if (!received.tryAcquire(sent.intValue(), DRAIN_SECONDS, TimeUnit.SECONDS)) throw new Exception("messages are missing");
    double rate = sent.sum() * 1e9 / (System.nanoTime() - start);
    pool.shutdown();
    for (Connection each : connections) each.close();
    if (received.availablePermits() > 0) throw new Exception("messages were received twice");
    return rate;
  }

  static void fail(Throwable error) {
    error.printStackTrace();
    System.exit(1);
  }

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      List<String> words = List.of(input.nextLine().split(" "));
      System.out.println(round(words.get(0), Double.parseDouble(words.get(1)), words.subList(2, words.size())));
    }
  }
}
