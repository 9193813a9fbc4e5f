// Appends 200-byte entries with DLedger's own client and prints the figures as JSON. Arguments: PEERS SECONDS
// Its append blocks, so each write in flight needs a thread. The rate is the better one of 200 and 2,000 threads,
// of the runs in which no append failed.
import io.openmessaging.storage.dledger.client.DLedgerClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;

public class Client {
  static final byte[] BODY = new byte[200];
  static DLedgerClient client;

  static boolean append() {
    return client.append(BODY).getCode() == 200;
  }

  static double pipelined(int window, long nanos) throws Exception {
    LongAdder done = new LongAdder(), failed = new LongAdder();
    var start = new CompletableFuture<Long>();
    var threads = new ArrayList<Thread>();
    while (threads.size() < window)
      threads.add(new Thread(() -> {
        for (long started = start.join(); System.nanoTime() - started < nanos; ) (append() ? done : failed).increment();
      }));
    threads.forEach(Thread::start);
    start.complete(System.nanoTime());
    for (var thread : threads) thread.join();
    double rate = done.sum() * 1e9 / (System.nanoTime() - start.join());
    System.err.printf("  %d threads: %.0f/s, %d failed%n", window, rate, failed.sum());
    return failed.sum() == 0 ? rate : 0;
  }

  static List<Double> oneByOne(long nanos) {
    var milliseconds = new ArrayList<Double>();
    for (long started = System.nanoTime(); System.nanoTime() - started < nanos; ) {
      long sent = System.nanoTime();
      if (!append()) fail("an append failed");
      milliseconds.add((System.nanoTime() - sent) / 1e6);
    }
    return milliseconds;
  }

  static void fail(String reason) {
    System.err.println(reason);
    System.exit(1);
  }

  public static void main(String[] args) throws Exception {
    client = new DLedgerClient("bench", args[0]);
    client.startup();
    for (long started = System.nanoTime(); !append(); Thread.sleep(100))
      if (System.nanoTime() - started > 120e9) fail("no leader after two minutes");
    long nanos = Long.parseLong(args[1]) * 1_000_000_000L;
    oneByOne(nanos);
    pipelined(200, 3 * nanos);
    var latencies = oneByOne(nanos);
    double rate = Math.max(pipelined(200, nanos), pipelined(2000, nanos));
    if (rate == 0) fail("appends failed in both runs: the client gives up after 3 s, so use a quiet machine");
    System.out.println("{\"rate\":" + rate + ",\"latencies\":" + latencies + "}");
  }
}
