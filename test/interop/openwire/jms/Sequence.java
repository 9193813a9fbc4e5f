import jakarta.jms.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import org.apache.activemq.*;
import org.apache.activemq.command.*;
import org.apache.activemq.transport.DefaultTransportListener;
import jakarta.jms.Message;

/**
 * One seed on one server: three sessions on two connections use two queues, a topic and a durable subscription. After each step it waits
 * until every consumer has what BrokerModel predicts, so a sequence has one right result. Competing consumers have different priorities.
 */
class Sequence {
  static final int STEPS = 40, WAIT_MS = 60_000, EMPTY_WAIT_MS = 50;
  static final String LEFT = "left in ";
  static final BrokerModel.Source[] SOURCES = BrokerModel.Source.values();

  record Selector(String text, IntPredicate test) {}

  static final Selector ALL = new Selector(null, n -> true);
  static final Selector[] SELECTORS = {ALL, ALL, ALL, new Selector("n % 2 = 0", n -> n % 2 == 0), new Selector("n > 5", n -> n > 5),
      new Selector("n BETWEEN 2 AND 12 OR missing = 1", n -> n >= 2 && n <= 12)};

  final List<String> trace = new ArrayList<>();
  private final List<Outcome.Delivery> deliveries = new ArrayList<>();
  /** The broker's sequence of each dispatch, also of those that the application never receives. */
  private final Map<ConsumerId, List<Long>> dispatches = new ConcurrentHashMap<>();
  private final BrokerModel model;
  private final SequenceDriver.Server server;
  private final String prefix, options;
  private final long seed;
  private final SplittableRandom random;
  private final ActiveMQConnection[] connections = new ActiveMQConnection[2];
  private final Actor[] actors = new Actor[3];
  private volatile JMSException failure;
  private int priority = Byte.MAX_VALUE, step;
  private boolean hasExpiring;

  Sequence(SequenceDriver.Server server, String prefix, long seed) {
    this.server = server;
    this.prefix = prefix;
    this.seed = seed;
    random = new SplittableRandom(seed);
    model = new BrokerModel(server.isActiveMq, random.nextInt(5) == 0);
    options = "?jms.alwaysSyncSend=true" + (model.pulls ? "&jms.prefetchPolicy.queuePrefetch=0&jms.dispatchAsync=false" : "")
        + (random.nextBoolean() ? "" : "&jms.redeliveryPolicy.initialRedeliveryDelay=20&jms.redeliveryPolicy.redeliveryDelay=20");
    trace.add(model.pulls ? "pull" : "prefetch");
  }

  record Receipt(int n, int count, long brokerSequence) {
    Receipt(Message message) throws JMSException {
      this(message.getIntProperty("n"), message.getIntProperty("JMSXDeliveryCount"),
          ((ActiveMQMessage) message).getMessageId().getBrokerSequenceId());
    }

    /** A listener fails on some messages once, and on some always. ActiveMQ would refuse the next ack of a lazy durable subscriber. */
    boolean fails(Reader reader) {
      if (reader.expected.isLazy() && reader.expected.source == BrokerModel.Source.DURABLE) return false;
      return n % 13 == 3 || (n % 5 == 1 && count == 1);
    }

    public String toString() {
      return n + "/" + count;
    }
  }

  class Reader {
    ActiveMQMessageConsumer consumer;
    BrokerModel.Consumer expected;
    final BlockingQueue<Receipt> heard = new LinkedBlockingQueue<>();
    /** The client closes a consumer that has received in a transaction only when that ends. */
    boolean isClosing;
    int sequencesRead;

    void check(String name, BrokerModel.Entry entry, Receipt actual) throws JMSException {
      trace.add(name + expected.source + " " + actual);
      if (!String.valueOf(entry).equals(String.valueOf(actual))) throw new JMSException("expected " + entry);
      if (entry == null) return;
      entry.brokerSequence = actual.brokerSequence;
      addDelivery(step + " " + name + expected.source, entry);
    }

    void readSequences() throws Exception {
      List<Long> sequences = dispatchesTo(consumer.getConsumerId());
      await(expected.source + " dispatches", expected.dispatched.size(), sequences::size);
      for (; sequencesRead < sequences.size(); sequencesRead++) expected.dispatched.get(sequencesRead).brokerSequence = sequences.get(sequencesRead);
    }
  }

  class Actor {
    final String name;
    final int index, mode;
    final boolean listens, isTransacted, isAutomatic;
    final Session session;
    final Map<BrokerModel.Source, Reader> readers = new EnumMap<>(BrokerModel.Source.class);
    final List<Runnable> sends = new ArrayList<>();
    Message last;
    Reader lastReader;
    boolean hasTransacted;

    Actor(int index, int mode, boolean listens) throws JMSException {
      this.index = index;
      this.mode = mode;
      this.listens = listens;
      name = "abc".charAt(index) + ":";
      isTransacted = mode == Session.SESSION_TRANSACTED;
      isAutomatic = mode == Session.AUTO_ACKNOWLEDGE || mode == Session.DUPS_OK_ACKNOWLEDGE;
      session = connection(index / 2).createSession(isTransacted, mode);
      trace.add(name + "mode " + mode + (listens ? " with listeners" : ""));
    }

    void send(BrokerModel.Source target, int n) throws JMSException {
      trace.add(name + "send " + n + " to " + target);
      // Only its own thread may use a session that has listeners.
      Session own = listens ? connection(index / 2).createSession(false, Session.AUTO_ACKNOWLEDGE) : session;
      own.createProducer(destination(target, "")).send(message(own, n));
      hasTransacted |= own.getTransacted();
      if (own.getTransacted()) sends.add(() -> model.store(target, n));
      else model.store(target, n);
    }

    /** Null if the connection's other session reads it: ActiveMQ closes their consumers in any order. */
    Reader reader(BrokerModel.Source source, Selector selector) throws JMSException {
      if (readers.containsKey(source)) return readers.get(source).isClosing ? null : readers.get(source);
      boolean isDurable = source == BrokerModel.Source.DURABLE;
      if (isDurable && index == 2) return null;
      if (actorsOf(index / 2).stream().anyMatch(other -> other.readers.containsKey(source))) return null;
      trace.add(name + "consume " + source + (selector == ALL || isDurable ? "" : " where " + selector.text));
      Reader reader = new Reader();
      reader.consumer = (ActiveMQMessageConsumer) (isDurable ? subscribe(session)
          : session.createConsumer(destination(source, model.pulls ? "" : "?consumer.priority=" + priority--), selector.text));
      reader.expected = model.open(source, isDurable ? ALL.test : selector.test, mode, () -> hasTransacted);
      if (listens) reader.consumer.setMessageListener(message -> onMessage(reader, message));
      readers.put(source, reader);
      model.dispatch();
      return reader;
    }

    void onMessage(Reader reader, Message message) {
      try {
        Receipt receipt = new Receipt(message);
        reader.heard.add(receipt);
        if (isTransacted && receipt.fails(reader)) session.rollback();
        else if (isTransacted) session.commit();
        else if (!receipt.fails(reader)) message.acknowledge();
        else if (mode == Session.CLIENT_ACKNOWLEDGE) session.recover();
        else throw new RuntimeException("the listener fails");
      } catch (JMSException error) {
        failure = error;
      }
    }

    BrokerModel.Entry receive(Reader reader) throws JMSException {
      if (reader == null || listens) return null;
      var entry = reader.expected.receive();
      Message message = reader.consumer.receive(entry == null ? EMPTY_WAIT_MS : WAIT_MS);
      reader.check(name, entry, message == null ? null : new Receipt(message));
      if (message == null) return null;
      if (isAutomatic) reader.expected.acknowledge();
      last = message;
      lastReader = reader;
      return entry;
    }

    /** Fails on the next message until the client gives it up. */
    void poison(Reader reader) throws Exception {
      for (BrokerModel.Entry entry; !isAutomatic && (entry = receive(reader)) != null; ) {
        rollback();
        settle();
        if (reader.expected.held.indexOf(entry) != 0) return;
      }
    }

    void acknowledge() throws JMSException {
      if (listens || isAutomatic || (!isTransacted && last == null)) return;
      trace.add(name + "ack");
      if (isTransacted) session.commit();
      else last.acknowledge();
      for (Reader each : mode == ActiveMQSession.INDIVIDUAL_ACKNOWLEDGE ? List.of(lastReader) : readers.values()) each.expected.acknowledge();
      sends.forEach(Runnable::run);
      endTransaction();
    }

    void rollback() throws JMSException {
      if (listens) return;
      trace.add(name + "rollback");
      if (isTransacted) session.rollback();
      else session.recover();
      for (Reader each : readers.values()) each.expected.rollback();
      endTransaction();
    }

    void closeConsumer(BrokerModel.Source source) throws JMSException {
      Reader reader = readers.get(source);
      if (reader == null || reader.isClosing) return;
      trace.add(name + "close " + source);
      last = null;
      reader.consumer.close();
      reader.isClosing = isTransacted && reader.expected.delivered > 0;
      if (!reader.isClosing) readers.remove(source).expected.close(reader.expected.last);
    }

    void endTransaction() {
      hasTransacted |= isTransacted && readers.values().stream().anyMatch(each -> each.expected.last != null);
      last = null;
      sends.clear();
      model.dispatch();
      for (Reader each : List.copyOf(readers.values()))
        if (each.isClosing) readers.remove(each.expected.source).expected.close(each.expected.last);
    }
  }

  /** @param isFirst of the sequences with this prefix */
  Outcome play(boolean isFirst) throws Exception {
    try {
      if (isFirst) subscribe(connection(0).createSession(false, Session.AUTO_ACKNOWLEDGE)).close();
      for (; step < STEPS; step++) {
        step(step);
        settle();
      }
      closeConnection(0);
      settle();
      if (random.nextInt(4) == 0) crash();
      else closeConnection(1);
      drain();
      return new Outcome(trace, deliveries, model.dead);
    } finally {
      for (var each : connections) if (each != null) each.getTransport().stop();
    }
  }

  /** The draws do not depend on any result, so both servers get the same ones. */
  private void step(int n) throws Exception {
    int index = random.nextInt(3), action = random.nextInt(n < 6 ? 10 : 40), mode = Math.max(0, random.nextInt(-1, 5));
    boolean listens = random.nextInt(5) == 0 && !model.pulls;
    var source = SOURCES[Math.max(0, random.nextInt(-2, SOURCES.length))];
    Selector selector = SELECTORS[random.nextInt(SELECTORS.length)];
    if (actors[index] == null) actors[index] = new Actor(index, mode, listens);
    Actor actor = actors[index];
    if (action < 10) actor.send(source, n);
    else if (action < 25) actor.receive(actor.reader(source, selector));
    else if (action < 31) actor.acknowledge();
    else if (action < 34) actor.rollback();
    else if (action < 35) actor.poison(actor.reader(source, selector));
    else if (action < 36) sendExpiring(index / 2, n);
    else if (action < 38) actor.closeConsumer(source);
    else if (action < 39) {
      beforeClose(List.of(actor));
      trace.add(actor.name + "close");
      actor.session.close();
      onClosed(List.of(actor));
    } else closeConnection(index / 2);
    if (action >= 25) flush(index / 2);
  }

  /** Closes and acknowledgements get no response, but a later command does. */
  private void flush(int at) throws JMSException {
    if (connections[at] != null) connections[at].syncSendPacket(new ConnectionControl());
  }

  private void settle() throws Exception {
    model.dispatch();
    for (Actor actor : actors)
      for (Reader reader : actor == null ? List.<Reader>of() : actor.readers.values()) {
        var expected = reader.expected;
        for (BrokerModel.Entry entry; actor.listens && (entry = expected.receive()) != null; ) {
          Receipt receipt = reader.heard.poll(WAIT_MS, TimeUnit.MILLISECONDS);
          reader.check(actor.name, entry, receipt);
          if (receipt.fails(reader)) expected.rollback();
          else expected.acknowledge();
        }
        // This also waits for a running listener.
        await(actor.name + expected.source + " prefetches", expected.waiting(), reader.consumer::getMessageSize);
        if (expected.source != BrokerModel.Source.TOPIC) reader.readSequences();
        if (!reader.heard.isEmpty()) throw new JMSException("unexpected " + reader.heard);
      }
    if (failure != null) throw failure;
  }

  /** Call it once the server has delivered what `entry` predicts. */
  private void addDelivery(String where, BrokerModel.Entry entry) {
    if (deliveries.stream().noneMatch(each -> each.where().equals(where) && each.n() == entry.n))
      deliveries.add(new Outcome.Delivery(where, entry.n, 1 + entry.redeliveries(), entry.position, List.copyOf(entry.returns)));
  }

  private List<Long> dispatchesTo(ConsumerId consumer) {
    return dispatches.computeIfAbsent(consumer, id -> new CopyOnWriteArrayList<>());
  }

  private void sendExpiring(int at, int n) throws JMSException {
    trace.add("send expiring " + n);
    Session session = connection(at).createSession(false, Session.AUTO_ACKNOWLEDGE);
    int deliveryMode = n % 2 == 0 ? DeliveryMode.PERSISTENT : DeliveryMode.NON_PERSISTENT;
    session.createProducer(session.createQueue(prefix + "expiring")).send(message(session, n), deliveryMode, Message.DEFAULT_PRIORITY, 1);
    if (deliveryMode == DeliveryMode.PERSISTENT) model.dead.add(n);
    hasExpiring = true;
  }

  /** As Spring and try-with-resources do. Otherwise the client names one last message for all the consumers that it closes. */
  static boolean closesConsumersFirst(long seed) {
    return seed % 2 == 0;
  }

  private void beforeClose(List<Actor> closing) throws JMSException {
    if (closesConsumersFirst(seed)) for (Actor actor : closing) for (var source : SOURCES) actor.closeConsumer(source);
  }

  private void closeConnection(int at) throws JMSException {
    if (connections[at] == null) return;
    beforeClose(actorsOf(at));
    trace.add("close connection " + at);
    connections[at].close();
    connections[at] = null;
    onClosed(actorsOf(at));
  }

  private void onClosed(List<Actor> closed) {
    var named = closed.stream().flatMap(actor -> actor.readers.values().stream())
        .map(reader -> reader.expected.last).filter(Objects::nonNull).max(Comparator.comparingLong(last -> last.brokerSequence)).orElse(null);
    for (Actor actor : closed) {
      if (actor.isTransacted) for (Reader each : actor.readers.values()) each.expected.rollback();
      actor.endTransaction();
      for (Reader each : actor.readers.values()) each.expected.close(named);
      actors[actor.index] = null;
    }
  }

  private void crash() throws Exception {
    if (connections[1] == null) return;
    trace.add("crash");
    flush(1);
    connections[1].setExceptionListener(null);
    connections[1].getTransport().narrow(java.net.Socket.class).close();
    for (var each : List.copyOf(model.consumers)) each.crash();
  }

  /** A crash returns its messages at any time, so the order is left out here. */
  private void drain() throws Exception {
    Session session = connection(0).createSession(false, Session.AUTO_ACKNOWLEDGE);
    for (var source : EnumSet.complementOf(EnumSet.of(BrokerModel.Source.TOPIC))) {
      var consumer = source == BrokerModel.Source.DURABLE ? subscribe(session) : session.createConsumer(destination(source, ""));
      List<String> expected = model.ready.get(source).stream().map(String::valueOf).sorted().toList(), actual = new ArrayList<>();
      for (Message each; (each = consumer.receive(actual.size() < expected.size() ? WAIT_MS : EMPTY_WAIT_MS)) != null; )
        actual.add(new Receipt(each).toString());
      Collections.sort(actual);
      trace.add(LEFT + source + " " + actual);
      if (!actual.equals(expected)) throw new JMSException("expected " + expected);
      model.ready.get(source).stream().sorted(Comparator.comparingInt(each -> each.n)).forEach(each -> addDelivery(LEFT + source, each));
    }
    if (hasExpiring) session.createConsumer(session.createQueue(prefix + "expiring?consumer.prefetchSize=100"));
    Collections.sort(model.dead);
    await("dead letters", model.dead, () -> server.deadLetters(seed));
    trace.add("dead " + model.dead);
    connections[0].close();
  }

  private static void await(String what, Object expected, Supplier<Object> actual) throws Exception {
    for (long end = System.currentTimeMillis() + WAIT_MS; !expected.equals(actual.get()); Thread.sleep(50))
      if (System.currentTimeMillis() > end) throw new JMSException(what + " " + actual.get() + ", expected " + expected);
  }

  private List<Actor> actorsOf(int connection) {
    return Arrays.stream(actors).filter(each -> each != null && each.index / 2 == connection).toList();
  }

  private ActiveMQConnection connection(int at) throws JMSException {
    if (connections[at] != null) return connections[at];
    connections[at] = server.connect(seed + at, options + (at == 0 ? "&jms.clientID=" + prefix : ""));
    connections[at].setExceptionListener(error -> failure = error);
    connections[at].addTransportListener(new DefaultTransportListener() {
      public void onCommand(Object command) {
        if (command instanceof MessageDispatch dispatch && dispatch.getMessage() != null)
          dispatchesTo(dispatch.getConsumerId()).add(dispatch.getMessage().getMessageId().getBrokerSequenceId());
      }
    });
    return connections[at];
  }

  private MessageConsumer subscribe(Session session) throws JMSException {
    return session.createDurableSubscriber(new ActiveMQTopic(prefix + "news"), "durable");
  }

  private Destination destination(BrokerModel.Source source, String queueOptions) {
    boolean isTopic = source == BrokerModel.Source.TOPIC || source == BrokerModel.Source.DURABLE;
    return isTopic ? new ActiveMQTopic(prefix + "news") : new ActiveMQQueue(prefix + source + queueOptions);
  }

  private Message message(Session session, int n) throws JMSException {
    Message message = session.createMessage();
    message.setIntProperty("n", n);
    message.setLongProperty("seed", seed);
    return message;
  }
}
