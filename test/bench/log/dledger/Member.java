// One of three DLedger members. The one that is elected appends 200-byte entries in its own process and prints the figures as JSON.
// Arguments: ID PEERS DIRECTORY SECONDS. With 0 seconds, it only serves.
import io.openmessaging.storage.dledger.DLedgerConfig;
import io.openmessaging.storage.dledger.DLedgerServer;
import io.openmessaging.storage.dledger.protocol.AppendEntryRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

public class Member {
  static final int WINDOW = 2000;
  static final byte[] BODY = new byte[200];
  static final Semaphore room = new Semaphore(WINDOW);
  static DLedgerServer server;

  static void append() throws Exception {
    room.acquire();
    var request = new AppendEntryRequest();
    request.setGroup(server.getMemberState().getGroup());
    request.setRemoteId(server.getMemberState().getSelfId());
    request.setBody(BODY);
    server.handleAppend(request).whenComplete((response, error) -> {
      if (error == null && response.getCode() == 200) {
        room.release();
        return;
      }
      System.err.println("append failed: " + (error == null ? response.getCode() : error));
      System.exit(1);
    });
  }

  static void drain() throws Exception {
    room.acquire(WINDOW);
    room.release(WINDOW);
  }

  static double pipelined(long nanos) throws Exception {
    long started = System.nanoTime(), count = 0;
    for (; System.nanoTime() - started < nanos; count++) append();
    drain();
    return count * 1e9 / (System.nanoTime() - started);
  }

  static List<Double> oneByOne(long nanos) throws Exception {
    var milliseconds = new ArrayList<Double>();
    for (long started = System.nanoTime(); System.nanoTime() - started < nanos; ) {
      long sent = System.nanoTime();
      append();
      drain();
      milliseconds.add((System.nanoTime() - sent) / 1e6);
    }
    return milliseconds;
  }

  public static void main(String[] args) throws Exception {
    var config = new DLedgerConfig().group("bench").selfId(args[0]).peers(args[1]).storeBaseDir(args[2]);
    config.setEnableBatchPush(true);
    config.setMaxBatchPushSize(256 * 1024);
    // The default limits each follower to 20 MB/s once it lags.
    config.setPeerPushQuota(Integer.MAX_VALUE);
    config.setMaxWaitAckTimeMs(30_000);
    config.setMaxHeartBeatLeak(10);
    server = new DLedgerServer(config);
    server.startup();
    if (args[3].equals("0")) Thread.currentThread().join();
    while (!server.getMemberState().isLeader()) Thread.sleep(100);
    Thread.sleep(3000);
    long nanos = Long.parseLong(args[3]) * 1_000_000_000L;
    pipelined(2 * nanos);
    oneByOne(nanos);
    System.out.println("{\"rate\":" + pipelined(nanos) + ",\"latencies\":" + oneByOne(nanos) + "}");
  }
}
