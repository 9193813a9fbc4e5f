import jakarta.jms.*;
import java.util.*;
import org.apache.activemq.ActiveMQConnectionFactory;

/**
 * Seeded sequences of sends, receives, acknowledgements, commits, rollbacks and closes, by two sessions on two queues. Consumers pull and
 * every call waits for its response, so a sequence has one right result.
 *
 * ActiveMQ moves a returned message to the front, and does not always mark it as redelivered. So a receive takes all that is ready, and
 * shows the new messages in order, then the repeated ones sorted. The features driver compares delivery counts.
 */
public class SequenceDriver {
  static final String OPTIONS = "?jms.prefetchPolicy.all=0&jms.alwaysSyncSend=true&jms.sendAcksAsync=false&jms.dispatchAsync=false"
      + "&jms.redeliveryPolicy.initialRedeliveryDelay=0&jms.redeliveryPolicy.redeliveryDelay=0&jms.redeliveryPolicy.maximumRedeliveries=-1";
  static final String[] SELECTORS = {null, null, null, "n % 2 = 0", "n > 5", "n BETWEEN 2 AND 12 OR missing = 1"};
  static final int SEQUENCES = 200, STEPS = 24, LANES = 20, WAIT_MS = 500;

  static class Actor {
    Session session;
    MessageConsumer consumer;
    Message last;
  }

  public static void main(String[] args) throws Exception {
    var pool = java.util.concurrent.Executors.newFixedThreadPool(LANES);
    List<java.util.concurrent.Callable<Void>> lanes = new ArrayList<>();
    for (int each = 0; each < LANES; each++) {
      int lane = each;
      lanes.add(() -> {
        try (Connection connection = new ActiveMQConnectionFactory("tcp://" + args[lane % args.length] + OPTIONS).createConnection()) {
          connection.start();
          for (int seed = lane; seed < SEQUENCES; seed += LANES)
            System.out.printf("[\"%d\", \"%s\"]%n", seed, run(connection, "lane" + lane + ".", new SplittableRandom(seed)));
        }
        return null;
      });
    }
    var finished = pool.invokeAll(lanes);
    pool.shutdown();
    for (var lane : finished) lane.get();
  }

  static String receiveAll(Actor actor, Set<Integer> known) throws JMSException {
    StringJoiner fresh = new StringJoiner(",");
    List<Integer> repeated = new ArrayList<>();
    for (Message message; (message = actor.consumer.receive(WAIT_MS)) != null; ) {
      int n = message.getIntProperty("n");
      if (known.add(n)) fresh.add(n + (message.getJMSRedelivered() ? "r" : ""));
      else repeated.add(n);
      if (actor.last == null || n > actor.last.getIntProperty("n")) actor.last = message;
    }
    Collections.sort(repeated);
    return fresh.toString() + repeated;
  }

  static String run(Connection connection, String prefix, SplittableRandom random) throws JMSException {
    StringJoiner seen = new StringJoiner(" ");
    Set<Integer> known = new HashSet<>();
    Actor[] actors = {new Actor(), new Actor()};
    for (int step = 0; step < STEPS; step++) {
      Actor actor = actors[random.nextInt(2)];
      int mode = Math.max(0, random.nextInt(-1, 5)), action = random.nextInt(step < 4 ? 5 : 20);
      if (actor.session == null) actor.session = connection.createSession(mode == Session.SESSION_TRANSACTED, mode);
      Session session = actor.session;
      Destination queue = session.createQueue(prefix + random.nextInt(4) / 3);
      String selector = SELECTORS[random.nextInt(SELECTORS.length)];
      if (action < 5) {
        Message message = session.createMessage();
        message.setIntProperty("n", step);
        session.createProducer(queue).send(message);
      } else if (action < 12) {
        if (actor.consumer == null) actor.consumer = session.createConsumer(queue, selector);
        seen.add(receiveAll(actor, known));
      } else if (action < 16) {
        if (session.getTransacted()) session.commit();
        else if (actor.last != null) actor.last.acknowledge();
      } else if (action < 18) {
        if (session.getTransacted()) session.rollback();
        else session.recover();
      } else {
        if (actor.consumer != null) actor.consumer.close();
        actor.consumer = null;
        if (action == 19) session.close();
        if (action == 19) actor.session = null;
      }
      if (action >= 12) actor.last = null;
    }
    for (Actor actor : actors) if (actor.session != null) actor.session.close();
    try (Session session = connection.createSession(false, Session.AUTO_ACKNOWLEDGE)) {
      for (int queue = 0; queue < 2; queue++) {
        seen.add("|");
        actors[0].consumer = session.createConsumer(session.createQueue(prefix + queue));
        seen.add(receiveAll(actors[0], known));
      }
    }
    return seen.toString();
  }
}
