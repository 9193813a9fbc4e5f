import jakarta.jms.Session;
import java.util.*;
import java.util.function.IntPredicate;

/**
 * Predicts what consumers hold and receive, and the dead letters. The servers differ only where `isActiveMq` is read, and
 * docs/reference/openwire.md lists each such rule.
 */
class BrokerModel {
  static final int REDELIVERIES_MAX = 6;

  enum Source { ORDERS, PRICES, DURABLE, TOPIC }

  static class Entry {
    int n, position, returns, rollbacks;
    /** As the client has received it. */
    long brokerSequence;
    /** `isReported`: the client has told the broker that the application has it. */
    boolean isReturned, isReported;

    int redeliveries() {
      return returns + rollbacks;
    }

    public String toString() {
      return n + "/" + (1 + redeliveries());
    }
  }

  class Consumer {
    Source source;
    IntPredicate selector;
    int mode;
    /** In the order of dispatch. The application has the first `delivered` of `held`, and the rest waits in the client. */
    final List<Entry> held = new ArrayList<>(), dispatched = new ArrayList<>(), consumed = new ArrayList<>();
    int delivered;
    Entry last;

    boolean isLazy() {
      return mode == Session.DUPS_OK_ACKNOWLEDGE && (source == Source.DURABLE || source == Source.TOPIC);
    }

    int waiting() {
      return held.size() - delivered;
    }

    boolean fetch() {
      var queue = ready.get(source);
      var next = queue.stream().filter(each -> selector.test(each.n)).findFirst();
      next.ifPresent(entry -> {
        queue.remove(entry);
        held.add(entry);
        dispatched.add(entry);
      });
      return next.isPresent();
    }

    Entry receive() {
      while (waiting() > 0 || fetch()) {
        Entry entry = held.get(delivered);
        if (mode == Session.SESSION_TRANSACTED && entry.redeliveries() > REDELIVERIES_MAX) {
          poison(held.subList(delivered, delivered + 1));
          continue;
        }
        delivered++;
        entry.isReported |= pulls && source != Source.DURABLE;
        return last = entry;
      }
      return null;
    }

    /** Or commit. A lazy consumer's acknowledgement leaves when it closes. */
    void acknowledge() {
      int from = mode == Session.SESSION_TRANSACTED || mode == Session.CLIENT_ACKNOWLEDGE ? 0 : delivered - 1;
      consumed.addAll(held.subList(from, delivered));
      if (isLazy()) return;
      held.subList(from, delivered).clear();
      delivered = from;
    }

    /** Or recover. */
    void rollback() {
      if (delivered == 0 || isLazy()) return;
      for (Entry each : held.subList(0, delivered)) {
        each.rollbacks++;
        // The client acknowledges before it rolls back, and ActiveMQ forgets the count at once.
        if (isActiveMq && source == Source.DURABLE && mode == Session.SESSION_TRANSACTED && each.returns > 0) {
          miscounts.add("ActiveMQ resets a durable subscriber's count in a rollback");
          each.rollbacks += each.returns;
          each.returns = 0;
        }
        each.isReported = true;
      }
      if (held.get(delivered - 1).redeliveries() > REDELIVERIES_MAX) poison(held.subList(0, delivered));
      delivered = 0;
    }

    private void poison(List<Entry> entries) {
      if (source != Source.TOPIC) for (Entry each : entries) dead.add(each.n);
      entries.clear();
    }

    /** @param named the message that the client names as its last, which may be another consumer's */
    void close(Entry named) {
      if (isLazy()) held.removeAll(consumed);
      for (Entry each : source == Source.TOPIC ? List.<Entry>of() : held) {
        boolean isUpToNamed = held.indexOf(each) <= held.indexOf(named);
        boolean isPassed = consumed.stream().anyMatch(later -> dispatched.indexOf(later) > dispatched.indexOf(each));
        boolean counts = !isActiveMq ? isUpToNamed || isPassed || each.isReported
            : source == Source.DURABLE ? named != null && each.n <= named.n : isUpToNamed;
        boolean wasReceived = each.brokerSequence != 0;
        if (counts) each.returns++;
        if (counts != wasReceived)
          miscounts.add((isActiveMq ? "ActiveMQ" : "Flotilla") + (counts ? " counts a durable subscriber's prefetched message"
              : named == last ? " misses a received message unless the last one is unacknowledged and behind it"
              : " misses a received message if the close names another consumer's"));
      }
      remove();
    }

    void crash() {
      boolean hasReported = held.stream().anyMatch(each -> each.isReported);
      for (Entry each : held) {
        boolean isInProgress = hasReported ? each.isReported : each == held.get(0);
        if (!isInProgress && each.returns > 0) miscounts.add("ActiveMQ counts every held message in a crash");
        if (isActiveMq || isInProgress || each.returns == 0) each.returns++;
      }
      remove();
    }

    private void remove() {
      consumers.remove(this);
      if (source == Source.TOPIC) return;
      for (Entry each : held) {
        each.brokerSequence = each.rollbacks = 0;
        each.isReported = false;
        each.isReturned = true;
      }
      var queue = ready.get(source);
      queue.addAll(held);
      // ActiveMQ delivers a queue's returned messages first, in the order of their return.
      boolean goFirst = isActiveMq && source != Source.DURABLE;
      queue.sort(Comparator.comparingInt(each -> goFirst ? (each.isReturned ? 0 : 1) : each.position));
      for (int at = 1; at < queue.size(); at++) hasReordered |= queue.get(at).position < queue.get(at - 1).position;
    }
  }

  final boolean isActiveMq, pulls;
  final Map<Source, List<Entry>> ready = new EnumMap<>(Source.class);
  /** By descending priority. */
  final List<Consumer> consumers = new ArrayList<>();
  final List<Integer> dead = new ArrayList<>();
  /** Why a delivery count is not the number of consumers whose application had the message. */
  final Set<String> miscounts = new TreeSet<>();
  boolean hasReordered;
  private int end;

  /** @param pulls the consumers of queues have a prefetch of 0 */
  BrokerModel(boolean isActiveMq, boolean pulls) {
    this.isActiveMq = isActiveMq;
    this.pulls = pulls;
    for (Source source : Source.values()) ready.put(source, new ArrayList<>());
  }

  Consumer open(Source source, IntPredicate selector, int mode) {
    Consumer consumer = new Consumer();
    consumer.source = source;
    consumer.selector = selector;
    consumer.mode = mode;
    consumers.add(consumer);
    return consumer;
  }

  void store(Source target, int n) {
    boolean isTopic = target == Source.TOPIC || target == Source.DURABLE;
    ready.get(isTopic ? Source.DURABLE : target).add(entry(n));
    for (Consumer each : consumers) if (isTopic && each.source == Source.TOPIC && each.selector.test(n)) each.held.add(entry(n));
  }

  /** No prefetch is ever full. */
  void dispatch() {
    for (Consumer each : consumers) while ((!pulls || each.source == Source.DURABLE) && each.fetch()) continue;
  }

  private Entry entry(int n) {
    Entry entry = new Entry();
    entry.n = n;
    entry.position = end++;
    return entry;
  }
}
