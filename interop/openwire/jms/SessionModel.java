import jakarta.jms.Session;
import java.util.*;
import java.util.function.IntPredicate;

/**
 * Predicts what a session's pulling consumers receive. The servers differ only where `isActiveMq` is read, and
 * docs/reference/openwire.md lists each such rule.
 */
class SessionModel {
  static class Entry {
    int n, position, returns, rollbacks;
    boolean isReturned;
  }

  static class Queue {
    final List<Entry> ready = new ArrayList<>();
    int end;
  }

  static class Consumer {
    Queue queue;
    IntPredicate selector;
    /** Unacknowledged, in the order of dispatch. The application has the first `delivered`; the client redelivers the rest. */
    final List<Entry> held = new ArrayList<>();
    int delivered;
    Entry last;
  }

  final boolean isActiveMq;
  final int mode;
  final List<Runnable> sends = new ArrayList<>();
  /** The client closes a consumer that has received in a transaction only when that ends. */
  final List<Consumer> consumers = new ArrayList<>();
  Consumer open;

  SessionModel(boolean isActiveMq, int mode) {
    this.isActiveMq = isActiveMq;
    this.mode = mode;
  }

  void send(Queue queue, int n) {
    Runnable store = () -> {
      Entry entry = new Entry();
      entry.n = n;
      entry.position = queue.end++;
      queue.ready.add(entry);
    };
    if (mode == Session.SESSION_TRANSACTED) sends.add(store);
    else store.run();
  }

  void openConsumer(Queue queue, IntPredicate selector) {
    consumers.add(open = new Consumer());
    open.queue = queue;
    open.selector = selector;
  }

  /** The message's number and delivery count, or `-`. */
  String receive() {
    if (open.delivered == open.held.size()) {
      var next = open.queue.ready.stream().filter(each -> open.selector.test(each.n)).findFirst();
      if (next.isEmpty()) return "-";
      open.queue.ready.remove(next.get());
      open.held.add(next.get());
    }
    Entry entry = open.last = open.held.get(open.delivered++);
    if (mode == Session.AUTO_ACKNOWLEDGE || mode == Session.DUPS_OK_ACKNOWLEDGE) acknowledge();
    return entry.n + "/" + (1 + entry.returns + entry.rollbacks);
  }

  /** Or commit. */
  void acknowledge() {
    sends.forEach(Runnable::run);
    for (Consumer each : consumers) {
      int from = mode == Session.SESSION_TRANSACTED || mode == Session.CLIENT_ACKNOWLEDGE ? 0 : Math.max(0, each.delivered - 1);
      each.held.subList(from, each.delivered).clear();
      each.delivered = from;
    }
    endTransaction();
  }

  /** Or recover. */
  void rollback() {
    for (Consumer each : consumers) while (each.delivered > 0) each.held.get(--each.delivered).rollbacks++;
    endTransaction();
  }

  void closeConsumer() {
    if (open != null && (mode != Session.SESSION_TRANSACTED || open.delivered == 0)) remove(open);
    open = null;
  }

  void close() {
    // The client reports only the newest of its consumers' last messages.
    if (open != null)
      open.last = consumers.stream().map(each -> each.last).filter(Objects::nonNull).max(Comparator.comparingInt(e -> e.n)).orElse(null);
    rollback();
    closeConsumer();
  }

  private void endTransaction() {
    sends.clear();
    for (Consumer each : List.copyOf(consumers)) if (each != open) remove(each);
  }

  private void remove(Consumer consumer) {
    consumers.remove(consumer);
    // ActiveMQ counts a delivery only up to the message that was received last, and none if the consumer does not hold that one.
    int counted = isActiveMq ? consumer.held.indexOf(consumer.last) + 1 : consumer.held.size();
    for (Entry each : consumer.held) {
      if (counted-- > 0) each.returns++;
      each.rollbacks = 0;
      each.isReturned = true;
      consumer.queue.ready.add(each);
    }
    // ActiveMQ delivers returned messages first, in the order of their return.
    consumer.queue.ready.sort(Comparator.comparingInt(each -> isActiveMq ? (each.isReturned ? 0 : 1) : each.position));
  }
}
