import jakarta.jms.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.activemq.ActiveMQConnection;
import org.apache.activemq.ActiveMQConnectionFactory;

/**
 * Plays each Sequence on both servers, and compares the messages, delivery counts and dead letters.
 *
 * Arguments: first seed, number of sequences, ActiveMQ's address, Flotilla's addresses.
 */
public class SequenceDriver {
  static final int LANES = 40, LATE_DEAD_LETTERS_MS = 2000;

  static class Server {
    final boolean isActiveMq;
    final List<String> addresses;
    final Map<Long, List<Integer>> dead = new ConcurrentHashMap<>();

    Server(boolean isActiveMq, List<String> addresses) throws JMSException {
      this.isActiveMq = isActiveMq;
      this.addresses = addresses;
      Session session = connect(0, "").createSession(false, Session.AUTO_ACKNOWLEDGE);
      session.createConsumer(session.createQueue("ActiveMQ.DLQ")).setMessageListener(message -> {
        try {
          dead.computeIfAbsent(message.getLongProperty("seed"), seed -> new CopyOnWriteArrayList<>()).add(message.getIntProperty("n"));
        } catch (JMSException error) {
          throw new RuntimeException(error);
        }
      });
    }

    ActiveMQConnection connect(long node, String options) throws JMSException {
      String address = addresses.get(Math.floorMod(node, addresses.size()));
      var connection = (ActiveMQConnection) new ActiveMQConnectionFactory("tcp://" + address + options).createConnection();
      connection.start();
      return connection;
    }

    List<Integer> deadLetters(long seed) {
      return dead.getOrDefault(seed, List.of()).stream().sorted().toList();
    }

    /** The sequences that have given what the model predicts. */
    final Map<Long, Sequence> passed = new ConcurrentHashMap<>();

    /** Returns the prefix of destinations that the lane can use again. A failed sequence leaves messages in them. */
    String play(long seed, String reused) {
      String prefix = reused == null ? UUID.randomUUID() + "-" : reused;
      Sequence sequence = new Sequence(this, prefix, seed);
      try {
        sequence.play(reused == null);
        passed.put(seed, sequence);
        return prefix;
      } catch (Exception error) {
        System.out.println("seed " + seed + " on " + (isActiveMq ? "ActiveMQ" : "Flotilla") + ": " + sequence.trace + ": " + error);
        return null;
      }
    }
  }

  static String verdict(Server activeMq, Server flotilla, long seed) {
    Sequence theirs = activeMq.passed.get(seed), ours = flotilla.passed.get(seed);
    if (theirs == null || ours == null) return "failed";
    if (!activeMq.deadLetters(seed).equals(theirs.model.dead) || !flotilla.deadLetters(seed).equals(ours.model.dead))
      return "failed: a late dead letter";
    if (theirs.trace.equals(ours.trace)) return "identical";
    int at = 0;
    while (theirs.trace.get(at).equals(ours.trace.get(at))) at++;
    boolean isCount = withoutCounts(theirs.trace.get(at)).equals(withoutCounts(ours.trace.get(at)));
    // From here on the application fails on other messages, so only each server's model knows its dead letters.
    if (!isCount) return theirs.model.hasReordered ? "order of returned messages" : "failed: other messages";
    if (!theirs.model.dead.equals(ours.model.dead) && !theirs.model.hasReordered) return "failed: other dead letters";
    var causes = ours.model.miscounts.isEmpty() ? theirs.model.miscounts : ours.model.miscounts;
    return causes.isEmpty() ? "failed: another count" : "excused: " + causes.iterator().next();
  }

  static String withoutCounts(String line) {
    return line.replaceAll("/\\d+", "");
  }

  public static void main(String[] args) throws Exception {
    long first = Long.parseLong(args[0]), end = first + Long.parseLong(args[1]);
    Server activeMq = new Server(true, List.of(args[2])), flotilla = new Server(false, List.of(args).subList(3, args.length));
    AtomicLong next = new AtomicLong(first);
    Runnable lane = () -> {
      String theirs = null, ours = null;
      for (long seed; (seed = next.getAndIncrement()) < end; ) {
        theirs = activeMq.play(seed, theirs);
        ours = flotilla.play(seed, ours);
        if ((seed - first) % 100 == 99) System.out.println(seed - first + 1 + " played");
      }
    };
    Executors.newCachedThreadPool().invokeAll(Collections.nCopies(LANES, Executors.callable(lane)));
    Thread.sleep(LATE_DEAD_LETTERS_MS);
    Map<String, List<Long>> verdicts = new TreeMap<>();
    for (long seed = first; seed < end; seed++) verdicts.computeIfAbsent(verdict(activeMq, flotilla, seed), key -> new ArrayList<>()).add(seed);
    if (end == first + 1)
      for (Server server : List.of(activeMq, flotilla)) server.passed.values().forEach(each -> System.out.println(each.trace));
    int dead = flotilla.dead.values().stream().mapToInt(List::size).sum();
    System.out.println("seeds " + first + " to " + (end - 1) + ", with " + dead + " dead letters:");
    System.out.println("   all  those that close each consumer first");
    verdicts.forEach((verdict, seeds) -> System.out.printf("%6d %6d  %s (first: seed %d)%n",
        seeds.size(), seeds.stream().filter(Sequence::closesConsumersFirst).count(), verdict, seeds.get(0)));
    System.exit(verdicts.isEmpty() || verdicts.keySet().stream().anyMatch(each -> each.startsWith("failed")) ? 1 : 0);
  }
}
