import jakarta.jms.Session;
import java.util.*;
import java.util.function.*;

/**
 * Predicts what consumers hold and receive, and the dead letters. The servers differ only where `isActiveMq` is read, and
 * docs/reference/openwire.md lists each such rule.
 */
class BrokerModel {
  static final int REDELIVERIES_MAX = 6;

  enum Source { ORDERS, PRICES, DURABLE, TOPIC }

  static class Entry {
    int n, position, counted, rollbacks;
    /** As the client has received it. */
    long brokerSequence;
    /** `isReported`: the client has told the broker that the application has it. `isFlagged`: it shows as redelivered even if uncounted. */
    boolean isReceived, isReported, isFlagged;
    final List<Outcome.Return> returns = new ArrayList<>();

    int brokerCount() {
      return Math.max(counted, isFlagged ? 1 : 0);
    }

    int redeliveries() {
      return brokerCount() + rollbacks;
    }

    public String toString() {
      return n + "/" + (1 + redeliveries());
    }
  }

  class Consumer {
    Source source;
    IntPredicate selector;
    int mode;
    /** Whether its session has sent or acknowledged in a transaction. Nothing else tells a broker the mode. */
    BooleanSupplier hasTransacted;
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
        entry.isReceived = true;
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
        // ActiveMQ numbers a message when it is sent, and Flotilla at each dispatch.
        boolean isBelowNamed = named != null && (isActiveMq ? each.n <= named.n : each.brokerSequence <= named.brokerSequence);
        boolean isPassed = consumed.stream().anyMatch(later -> dispatched.indexOf(later) > dispatched.indexOf(each));
        boolean counts = !isActiveMq ? isUpToNamed || isPassed || each.isReported : source == Source.DURABLE ? isBelowNamed : isUpToNamed;
        giveBack(each, endingOf(each, named), counts, !isActiveMq && isBelowNamed && !hasTransacted.getAsBoolean());
      }
      remove();
    }

    private Outcome.Ending endingOf(Entry entry, Entry named) {
      if (named == null) return Outcome.Ending.NAMES_NONE;
      if (named != last) return named.brokerSequence < entry.brokerSequence ? Outcome.Ending.NAMES_OTHERS_EARLIER : Outcome.Ending.NAMES_OTHERS_LATER;
      if (source == Source.DURABLE && (named.n > entry.n) != (named.position > entry.position))
        return named.n > entry.n ? Outcome.Ending.NAMES_OVERTAKING : Outcome.Ending.NAMES_OVERTAKEN;
      if (!held.contains(named)) return Outcome.Ending.NAMES_FINISHED;
      return held.indexOf(named) < held.indexOf(entry) ? Outcome.Ending.NAMES_EARLIER : Outcome.Ending.NAMES_THIS_OR_LATER;
    }

    void crash() {
      boolean hasReported = held.stream().anyMatch(each -> each.isReported);
      for (Entry each : held) {
        boolean isInProgress = hasReported ? each.isReported : each == held.get(0);
        giveBack(each, Outcome.Ending.CRASH, isActiveMq || isInProgress, !isActiveMq);
      }
      remove();
    }

    private void giveBack(Entry entry, Outcome.Ending ending, boolean counts, boolean flags) {
      int before = entry.brokerCount();
      boolean isDurable = source == Source.DURABLE, wasOnlyFlagged = before > entry.counted;
      // The client acknowledges before it rolls back, and ActiveMQ forgets the count at once.
      if (isActiveMq && isDurable && mode == Session.SESSION_TRANSACTED && entry.rollbacks > 0) entry.counted = 0;
      if (counts) entry.counted++;
      entry.isFlagged |= flags;
      if (!isActiveMq && entry.isReceived && entry.brokerCount() == 0)
        throw new IllegalStateException("the received message " + entry.n + " returns without JMSRedelivered");
      var use = entry.rollbacks > 0 ? Outcome.Use.ROLLED_BACK : entry.isReceived ? Outcome.Use.RECEIVED : Outcome.Use.PREFETCHED;
      entry.returns.add(new Outcome.Return(ending, use, isDurable, hasTransacted.getAsBoolean(), wasOnlyFlagged, before, entry.brokerCount()));
      entry.rollbacks = 0;
      entry.isReceived = entry.isReported = false;
    }

    private void remove() {
      consumers.remove(this);
      if (source == Source.TOPIC) return;
      var queue = ready.get(source);
      queue.addAll(held);
      // ActiveMQ delivers a queue's returned messages first, in the order of their return.
      boolean goFirst = isActiveMq && source != Source.DURABLE;
      queue.sort(Comparator.comparingInt(each -> goFirst ? (each.returns.isEmpty() ? 1 : 0) : each.position));
    }
  }

  final boolean isActiveMq, pulls;
  final Map<Source, List<Entry>> ready = new EnumMap<>(Source.class);
  /** By descending priority. */
  final List<Consumer> consumers = new ArrayList<>();
  final List<Integer> dead = new ArrayList<>();
  private int end;

  /** @param pulls the consumers of queues have a prefetch of 0 */
  BrokerModel(boolean isActiveMq, boolean pulls) {
    this.isActiveMq = isActiveMq;
    this.pulls = pulls;
    for (Source source : Source.values()) ready.put(source, new ArrayList<>());
  }

  Consumer open(Source source, IntPredicate selector, int mode, BooleanSupplier hasTransacted) {
    Consumer consumer = new Consumer();
    consumer.source = source;
    consumer.selector = selector;
    consumer.mode = mode;
    consumer.hasTransacted = hasTransacted;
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
