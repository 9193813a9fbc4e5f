import jakarta.jms.*;
import java.io.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.activemq.ActiveMQConnection;
import org.apache.activemq.ActiveMQConnectionFactory;

/**
 * Plays each Sequence on both servers, and compares the messages, delivery counts and dead letters.
 *
 * Arguments: first seed, number of sequences, a file that caches ActiveMQ's outcomes or "", ActiveMQ's address, Flotilla's addresses.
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
    final Map<Long, Outcome> passed = new ConcurrentHashMap<>();

    /** Returns the prefix of destinations that the lane can use again. A failed sequence leaves messages in them. */
    String play(long seed, String reused) {
      String prefix = reused == null ? UUID.randomUUID() + "-" : reused;
      Sequence sequence = new Sequence(this, prefix, seed);
      try {
        passed.put(seed, sequence.play(reused == null));
        return prefix;
      } catch (Exception error) {
        System.out.println("seed " + seed + " on " + (isActiveMq ? "ActiveMQ" : "Flotilla") + ": " + sequence.trace + ": " + error);
        return null;
      }
    }

    void failLateDeadLetters() {
      for (long seed : dead.keySet())
        if (passed.containsKey(seed) && !passed.get(seed).dead().equals(deadLetters(seed)))
          System.out.println("seed " + seed + ": " + passed.remove(seed).trace() + ": late dead letters in " + deadLetters(seed));
    }

    void load(String file) throws Exception {
      try (var in = new ObjectInputStream(new BufferedInputStream(new FileInputStream(file)))) {
        ((Map<?, ?>) in.readObject()).forEach((seed, outcome) -> passed.put((Long) seed, (Outcome) outcome));
      }
    }

    void save(String file) throws IOException {
      try (var out = new ObjectOutputStream(new BufferedOutputStream(new FileOutputStream(file)))) {
        out.writeObject(passed);
      }
    }
  }

  /** Returns whether no sequence has failed. */
  static boolean report(Map<Long, Outcome> activeMq, Map<Long, Outcome> flotilla, long first, long end) {
    Map<Long, String> verdicts = new HashMap<>();
    Map<String, List<Long>> causes = new TreeMap<>();
    for (long seed = first; seed < end; seed++) {
      Outcome theirs = activeMq.get(seed), ours = flotilla.get(seed);
      Set<String> found = theirs == null || ours == null ? Set.of("failed") : Comparison.differences(theirs, ours);
      for (String cause : found.isEmpty() ? Set.of("identical") : found) {
        verdicts.putIfAbsent(seed, cause);
        causes.computeIfAbsent(cause, key -> new ArrayList<>()).add(seed);
      }
    }
    System.out.println("sequences by their first difference; those of them that close each consumer first; all that have this difference");
    causes.forEach((cause, seeds) -> {
      List<Long> own = seeds.stream().filter(seed -> verdicts.get(seed).equals(cause)).toList();
      System.out.printf("%6d %6d %6d  %s (seed %d)%n",
          own.size(), own.stream().filter(Sequence::closesConsumersFirst).count(), seeds.size(), cause, seeds.get(0));
    });
    return !causes.isEmpty() && causes.keySet().stream().noneMatch(each -> each.startsWith("failed"));
  }

  public static void main(String[] args) throws Exception {
    long first = Long.parseLong(args[0]), end = first + Long.parseLong(args[1]);
    String cache = args[2];
    Server activeMq = new Server(true, List.of(args[3])), flotilla = new Server(false, List.of(args).subList(4, args.length));
    if (new File(cache).isFile()) activeMq.load(cache);
    AtomicLong next = new AtomicLong(first);
    Runnable lane = () -> {
      String theirs = null, ours = null;
      for (long seed; (seed = next.getAndIncrement()) < end; ) {
        if (!activeMq.passed.containsKey(seed)) theirs = activeMq.play(seed, theirs);
        ours = flotilla.play(seed, ours);
        if ((seed - first) % 100 == 99) System.out.println(seed - first + 1 + " played");
      }
    };
    Executors.newCachedThreadPool().invokeAll(Collections.nCopies(LANES, Executors.callable(lane)));
    Thread.sleep(LATE_DEAD_LETTERS_MS);
    for (Server server : List.of(activeMq, flotilla)) {
      server.failLateDeadLetters();
      if (end == first + 1 && server.passed.containsKey(first)) System.out.println(server.passed.get(first).trace());
    }
    if (!cache.isEmpty()) activeMq.save(cache);
    int dead = flotilla.dead.values().stream().mapToInt(List::size).sum();
    System.out.println("seeds " + first + " to " + (end - 1) + ", with " + dead + " dead letters:");
    System.exit(report(activeMq.passed, flotilla.passed, first, end) ? 0 : 1);
  }
}
