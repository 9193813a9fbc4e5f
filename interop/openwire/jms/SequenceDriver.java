import jakarta.jms.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.IntPredicate;
import org.apache.activemq.ActiveMQConnectionFactory;

/**
 * Seeded sequences of sends, receives, acknowledgements, commits, rollbacks and closes, by two sessions on two queues. Consumers pull and
 * every call waits for its response, so a sequence has one right result. On both servers, every receive must return the message and the
 * delivery count that SessionModel predicts.
 *
 * Arguments: first seed, number of sequences, ActiveMQ's address, Flotilla's addresses.
 */
public class SequenceDriver {
  static final String OPTIONS = "?jms.prefetchPolicy.all=0&jms.alwaysSyncSend=true&jms.sendAcksAsync=false&jms.dispatchAsync=false"
      + "&jms.redeliveryPolicy.initialRedeliveryDelay=0&jms.redeliveryPolicy.redeliveryDelay=0&jms.redeliveryPolicy.maximumRedeliveries=-1";
  static final int STEPS = 40, LANES = 25, MESSAGE_WAIT_MS = 60_000, EMPTY_WAIT_MS = 100;

  record Selector(String text, IntPredicate test) {}

  static final Selector ALL = new Selector(null, n -> true);
  static final Selector[] SELECTORS = {ALL, ALL, ALL, new Selector("n % 2 = 0", n -> n % 2 == 0), new Selector("n > 5", n -> n > 5),
      new Selector("n BETWEEN 2 AND 12 OR missing = 1", n -> n >= 2 && n <= 12)};

  final Connection connection;
  final boolean isActiveMq;
  final String prefix;
  final SessionModel.Queue[] queues = {new SessionModel.Queue(), new SessionModel.Queue()};
  final List<String> trace = new ArrayList<>();

  SequenceDriver(Connection connection, boolean isActiveMq, String prefix) {
    this.connection = connection;
    this.isActiveMq = isActiveMq;
    this.prefix = prefix;
  }

  class Actor {
    final String name;
    final Session session;
    final SessionModel model;
    MessageConsumer consumer;
    Message last;

    Actor(int index, int mode) throws JMSException {
      name = "abc".charAt(index) + ":";
      session = connection.createSession(mode == Session.SESSION_TRANSACTED, mode);
      model = new SessionModel(isActiveMq, mode);
      trace.add(name + "mode " + mode);
    }

    void send(int queue, int n) throws JMSException {
      trace.add(name + "send " + n + " to " + queue);
      Message message = session.createMessage();
      message.setIntProperty("n", n);
      session.createProducer(session.createQueue(prefix + queue)).send(message);
      model.send(queues[queue], n);
    }

    boolean receive(int queue, Selector selector) throws JMSException {
      if (consumer == null) {
        trace.add(name + "consume " + queue + (selector == ALL ? "" : " where " + selector.text));
        consumer = session.createConsumer(session.createQueue(prefix + queue), selector.text);
        model.openConsumer(queues[queue], selector.test);
      }
      String expected = model.receive();
      Message message = consumer.receive(expected.equals("-") ? EMPTY_WAIT_MS : MESSAGE_WAIT_MS);
      String actual = message == null ? "-" : message.getIntProperty("n") + "/" + message.getIntProperty("JMSXDeliveryCount");
      trace.add(name + actual);
      if (!actual.equals(expected)) throw new JMSException("expected " + expected);
      if (message != null) last = message;
      return message != null;
    }

    void acknowledge() throws JMSException {
      if (session.getTransacted()) session.commit();
      else if (last != null) last.acknowledge();
      else return;
      trace.add(name + "ack");
      model.acknowledge();
    }

    void rollback() throws JMSException {
      trace.add(name + "rollback");
      if (session.getTransacted()) session.rollback();
      else session.recover();
      model.rollback();
    }

    void closeConsumer() throws JMSException {
      trace.add(name + "close consumer");
      if (consumer != null) consumer.close();
      consumer = null;
      model.closeConsumer();
    }

    void close() throws JMSException {
      trace.add(name + "close");
      session.close();
      model.close();
    }
  }

  void play(SplittableRandom random) throws JMSException {
    Actor[] actors = new Actor[2];
    for (int step = 0; step < STEPS; step++) {
      int index = random.nextInt(2), action = random.nextInt(step < 4 ? 5 : 20), queue = random.nextInt(4) / 3;
      if (actors[index] == null) actors[index] = new Actor(index, Math.max(0, random.nextInt(-1, 5)));
      Actor actor = actors[index];
      if (action < 5) actor.send(queue, step);
      else if (action < 13) actor.receive(queue, SELECTORS[random.nextInt(SELECTORS.length)]);
      else if (action < 16) actor.acknowledge();
      else if (action < 18) actor.rollback();
      else if (action < 19) actor.closeConsumer();
      else actor.close();
      if (action >= 13) actor.last = null;
      if (action == 19) actors[index] = null;
    }
    for (Actor actor : actors) if (actor != null) actor.close();
    for (int queue = 0; queue < queues.length; queue++) {
      Actor drain = new Actor(2, Session.AUTO_ACKNOWLEDGE);
      while (drain.receive(queue, ALL)) continue;
      drain.close();
    }
  }

  /** Its trace, or null if it has failed. */
  static List<String> run(String address, boolean isActiveMq, String prefix, long seed) throws JMSException {
    Connection connection = new ActiveMQConnectionFactory("tcp://" + address + OPTIONS).createConnection();
    var driver = new SequenceDriver(connection, isActiveMq, prefix);
    try (connection) {
      connection.start();
      driver.play(new SplittableRandom(seed));
      return driver.trace;
    } catch (JMSException error) {
      System.out.println("seed " + seed + " on " + (isActiveMq ? "ActiveMQ" : "Flotilla") + ": " + driver.trace + ": " + error);
      return null;
    }
  }

  public static void main(String[] args) throws Exception {
    long first = Long.parseLong(args[0]), end = first + Long.parseLong(args[1]);
    Map<String, Integer> verdicts = new ConcurrentSkipListMap<>();
    List<Callable<Void>> lanes = new ArrayList<>();
    for (int each = 0; each < LANES; each++) {
      int lane = each;
      lanes.add(() -> {
        String prefix = null;
        for (long seed = first + lane; seed < end; seed += LANES) {
          if (prefix == null) prefix = UUID.randomUUID() + ".";
          List<String> theirs = run(args[2], true, prefix, seed), ours = run(args[3 + lane % (args.length - 3)], false, prefix, seed);
          boolean hasFailed = theirs == null || ours == null;
          verdicts.merge(hasFailed ? "failed" : theirs.equals(ours) ? "identical" : "with listed differences", 1, Integer::sum);
          if ((seed - first) % 100 == 99) System.out.println("so far: " + verdicts);
          // A failed sequence leaves messages in its queues.
          if (hasFailed) prefix = null;
        }
        return null;
      });
    }
    var pool = Executors.newFixedThreadPool(LANES);
    var finished = pool.invokeAll(lanes);
    pool.shutdown();
    for (var lane : finished) lane.get();
    System.out.println("seeds " + first + " to " + (end - 1) + ": " + verdicts);
    System.exit(verdicts.isEmpty() || verdicts.containsKey("failed") ? 1 : 0);
  }
}
