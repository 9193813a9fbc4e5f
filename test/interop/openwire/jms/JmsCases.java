import static jakarta.jms.Session.*;

import jakarta.jms.*;
import java.util.*;
import java.util.concurrent.Callable;
import jakarta.jms.Message;
import jakarta.jms.Queue;

/** ActiveMQ's features beyond the Joram tests, for any JMS client. Each connection goes to the next node. */
public abstract class JmsCases {
  static final int WAIT_MS = 10_000;
  static final String PULL = "jms.prefetchPolicy.all=0";
  final List<Connection> open = new ArrayList<>();
  String[] addresses;
  int connections;

  abstract ConnectionFactory factory(String address, String options);
  /** A queue, unless the name begins with `topic://`. */
  abstract Destination to(String name);
  abstract void run() throws Exception;

  Connection connect(String options) throws JMSException {
    Connection connection = factory(addresses[connections++ % addresses.length], options).createConnection();
    open.add(connection);
    connection.start();
    return connection;
  }

  Session session(int mode, String options) throws JMSException { return connect(options).createSession(mode == SESSION_TRANSACTED, mode); }
  Session session() throws JMSException { return session(AUTO_ACKNOWLEDGE, ""); }
  MessageConsumer consumer(String name) throws JMSException { return session().createConsumer(to(name)); }

  Message send(Session session, String name, String body, Object... properties) throws JMSException {
    Message message = session.createTextMessage(body);
    for (int at = 0; at < properties.length; at += 2) message.setObjectProperty((String) properties[at], properties[at + 1]);
    session.createProducer(to(name)).send(message);
    return message;
  }

  void fill(String name, int count) throws JMSException {
    Session session = session();
    for (int at = 0; at < count; at++) send(session, name, "m" + at, "n", at);
  }

  String show(Message message) throws JMSException {
    return message == null ? "none" : ((TextMessage) message).getText() + "/" + message.getIntProperty("JMSXDeliveryCount");
  }

  /** Waits long for the expected messages, and briefly for more. */
  List<String> take(MessageConsumer consumer, int expected) throws JMSException {
    List<String> all = new ArrayList<>();
    for (Message each; (each = consumer.receive(all.size() < expected ? WAIT_MS : 300)) != null; ) all.add(show(each));
    return all;
  }

  Object attempt(Callable<Object> action) {
    try {
      return action.call();
    } catch (Exception error) {
      System.err.println(error);
      return error.getClass().getSimpleName();
    }
  }

  void step(String name, Callable<Object> action) throws JMSException {
    System.out.printf("[\"%s\", \"%s\"]%n", name, attempt(action));
    for (Connection each : open) each.close();
    open.clear();
  }

  public void main(String[] args) throws Exception {
    addresses = args;
    run();
    System.exit(0);
  }

  void bodies(String title, String options, String text) throws Exception {
    step(title, () -> {
      Session s = session(AUTO_ACKNOWLEDGE, options);
      BytesMessage bytes = s.createBytesMessage();
      bytes.writeLong(-7);
      MapMessage map = s.createMapMessage();
      map.setChar("c", 'x');
      StreamMessage stream = s.createStreamMessage();
      stream.writeFloat(1.1f);
      for (Message each : List.of(s.createTextMessage(text), s.createTextMessage(), s.createTextMessage(""), bytes, map, stream,
          s.createObjectMessage("object"), s.createBytesMessage(), s.createMessage())) s.createProducer(to("bodies")).send(each);
      MessageConsumer c = consumer("bodies");
      return Arrays.asList(((TextMessage) c.receive(WAIT_MS)).getText().equals(text), show(c.receive(WAIT_MS)), show(c.receive(WAIT_MS)),
          ((BytesMessage) c.receive(WAIT_MS)).readLong(), ((MapMessage) c.receive(WAIT_MS)).getChar("c"),
          ((StreamMessage) c.receive(WAIT_MS)).readFloat(), ((ObjectMessage) c.receive(WAIT_MS)).getObject(),
          ((BytesMessage) c.receive(WAIT_MS)).getBodyLength(), c.receive(WAIT_MS).getClass().getSimpleName());
    });
  }

  /** `more` has names and values that only this client allows. */
  void properties(Object... more) throws Exception {
    step("properties", () -> {
      List<Object> properties = new ArrayList<>(Arrays.asList("b", (byte) -1, "s", (short) 2, "l", Long.MIN_VALUE, "f", 1.1f, "d", -0.0, "t", true,
          "type", "own", "JMSType", "field", "nothing", null, "priority", 7));
      Collections.addAll(properties, more);
      Message sent = send(session(), "properties", "", properties.toArray());
      Message got = consumer("properties").receive(WAIT_MS);
      Map<String, String> all = new TreeMap<>();
      for (Object name : Collections.list(got.getPropertyNames())) {
        Object value = got.getObjectProperty((String) name);
        all.put((String) name, value == null ? "null" : value.getClass().getSimpleName() + " " + value);
      }
      return List.of(all, got.getJMSType(), got.equals(sent), got.getJMSTimestamp() == sent.getJMSTimestamp());
    });
  }

  void messages() throws Exception {
    step("selectors", () -> {
      Session s = session();
      send(s, "selectors", "a", "type", "x", "n", "2");
      Thread.sleep(5);
      Message b = send(s, "selectors", "b", "JMSType", "x", "n", 2);
      List<Object> all = new ArrayList<>();
      for (String selector : List.of("type = 'x'", "JMSType = 'x'", "n > 1", "n = '2'", "JMSDeliveryMode = 'PERSISTENT'",
          "JMSMessageID = '" + b.getJMSMessageID() + "'", "JMSTimestamp < " + b.getJMSTimestamp(), "JMSExpiration = 0"))
        all.add(browse(s, "selectors", selector));
      return all;
    });
    step("delay", () -> {
      Session s = session();
      MessageConsumer c = consumer("delay");
      send(s, "delay", "late", "AMQ_SCHEDULED_DELAY", 3000L);
      send(s, "delay", "early");
      return take(c, 2);
    });
    step("scheduled repeat", () -> show(send(session(), "repeat", "a", "AMQ_SCHEDULED_REPEAT", 1, "AMQ_SCHEDULED_PERIOD", 10L)));
    step("priority", () -> {
      Session s = session();
      for (int each : List.of(1, 9, 4)) s.createProducer(to("priority")).send(s.createTextMessage("p" + each), DeliveryMode.PERSISTENT, each, 0);
      return take(consumer("priority"), 3);
    });
    step("expiry", () -> {
      Session s = session();
      s.createProducer(to("expiry")).send(s.createTextMessage("old"), DeliveryMode.PERSISTENT, 4, 1000);
      Thread.sleep(1200);
      return List.of(take(consumer("expiry"), 0), take(consumer("ActiveMQ.DLQ"), 1));
    });
  }

  List<String> browse(Session session, String name, String selector) throws JMSException {
    List<String> all = new ArrayList<>();
    for (Object each : Collections.list(session.createBrowser((Queue) to(name), selector).getEnumeration()))
      if (each != null) all.add(((TextMessage) each).getText());
    return all;
  }

  void acknowledgements(int individualMode) throws Exception {
    for (int mode : List.of(SESSION_TRANSACTED, AUTO_ACKNOWLEDGE, CLIENT_ACKNOWLEDGE, DUPS_OK_ACKNOWLEDGE, individualMode)) {
      step("mode " + mode + " beyond the prefetch", () -> {
        fill("modes", 8);
        Connection connection = connect("jms.prefetchPolicy.all=2");
        Session s = connection.createSession(mode == SESSION_TRANSACTED, mode);
        MessageConsumer c = s.createConsumer(to("modes"));
        for (int at = 0; at < 4; at++) c.receive(WAIT_MS);
        c.receive(WAIT_MS).acknowledge();
        if (s.getTransacted()) s.commit();
        c.receive(WAIT_MS);
        Thread.sleep(300); // Lets the prefetch fill, so that every run returns the same messages.
        connection.close();
        return take(consumer("modes"), 2);
      });
    }
    step("a consumer for each message", () -> {
      fill("each", 10);
      Session s = session(SESSION_TRANSACTED, "");
      List<String> all = new ArrayList<>();
      for (int at = 0; at < 10; at++) {
        try (MessageConsumer c = s.createConsumer(to("each"))) { all.add(show(c.receive(WAIT_MS))); }
        s.commit();
      }
      return all;
    });
    step("pull and browse", () -> {
      fill("pull", 7);
      Session s = session(AUTO_ACKNOWLEDGE, PULL);
      MessageConsumer c = s.createConsumer(to("pull"), "n > 4");
      return List.of(take(c, 2), show(c.receiveNoWait()), browse(s, "pull", "n < 4"), browse(s, "missing", null),
          browse(session(CLIENT_ACKNOWLEDGE, "jms.prefetchPolicy.all=2"), "pull", null));
    });
  }

  void destinations() throws Exception {
    step("client id", () -> {
      Connection first = connect("jms.clientID=one");
      Object second = attempt(() -> connect("jms.clientID=one").getClientID());
      first.close();
      return List.of(second, connect("jms.clientID=one").getClientID());
    });
    step("durable subscription", () -> {
      Session s = session(AUTO_ACKNOWLEDGE, "jms.clientID=durable");
      Topic topic = s.createTopic("durable");
      s.createDurableSubscriber(topic, "s", "n > 0", false).close();
      fill("topic://durable", 3);
      MessageConsumer c = s.createDurableSubscriber(topic, "s", "n > 0", false);
      Callable<Object> unsubscribe = () -> { s.unsubscribe("s"); return "deleted"; };
      List<Object> active = List.of(take(c, 2), attempt(() -> s.createDurableSubscriber(topic, "s", "n > 0", false)), attempt(unsubscribe));
      c.close();
      return List.of(active, attempt(unsubscribe), attempt(unsubscribe));
    });
    for (boolean isTopic : List.of(false, true)) step("reply to a temporary " + (isTopic ? "topic" : "queue"), () -> {
      Session client = session(), server = session(SESSION_TRANSACTED, "");
      MessageConsumer all = consumer("topic://>");
      Destination reply = isTopic ? client.createTemporaryTopic() : client.createTemporaryQueue();
      MessageConsumer first = client.createConsumer(reply), second = client.createConsumer(reply);
      Message request = client.createMessage();
      request.setJMSReplyTo(reply);
      client.createProducer(to("requests")).send(request);
      MessageProducer producer = server.createProducer(server.createConsumer(to("requests")).receive(WAIT_MS).getJMSReplyTo());
      producer.send(server.createTextMessage("reply"));
      server.commit();
      int replies = take(first, 1).size() + take(second, 0).size(), overheard = 0;
      for (Message each; (each = all.receive(100)) != null; ) if (each instanceof TextMessage) overheard++;
      open.get(0).close();
      Thread.sleep(1000);
      return List.of(replies, overheard, attempt(() -> { producer.send(request); return "sent"; }));
    });
    step("exclusive consumer", () -> {
      MessageConsumer plain = consumer("exclusive"), first = consumer("exclusive?consumer.exclusive=true");
      Thread.sleep(500);
      MessageConsumer second = consumer("exclusive?consumer.exclusive=true");
      List<Object> all = new ArrayList<>();
      for (MessageConsumer each : List.of(first, second, plain)) {
        fill("exclusive", 3);
        all.add(take(each, 3));
        each.close();
      }
      return all;
    });
    step("message groups", () -> {
      MessageConsumer a = consumer("groups"), b = consumer("groups");
      Session s = session();
      for (String group : "x y y x x y".split(" ")) send(s, "groups", group, "JMSXGroupID", group);
      return new TreeSet<>(List.of(take(a, 3).toString(), take(b, 3).toString()));
    });
    step("scheduled and unselected messages in a group", () -> {
      MessageConsumer consumer = session(CLIENT_ACKNOWLEDGE, "").createConsumer(to("passing"), "other IS NULL");
      Session s = session();
      send(s, "passing", "late", "JMSXGroupID", "g", "AMQ_SCHEDULED_DELAY", 600_000L);
      send(s, "passing", "a", "JMSXGroupID", "g");
      List<String> first = take(consumer, 1);
      MessageConsumer other = consumer("passing");
      send(s, "passing", "other", "JMSXGroupID", "g", "other", 1);
      send(s, "passing", "b", "JMSXGroupID", "g");
      return List.of(first, take(consumer, 1), take(other, 0));
    });
    step("wildcards and composites", () -> {
      Session s = session();
      send(s, "wild.a", "before");
      MessageConsumer queues = consumer("wild.*"), topics = consumer("topic://wild.>"), both = consumer("part,topic://wild.t.u");
      List<String> before = take(queues, 1);
      send(s, "wild.b,wild.b.c,topic://wild.t.u", "after");
      List<String> first = take(both, 1);
      send(s, "part", "part");
      return List.of(before, take(queues, 1), take(topics, 1), first, take(both, 1));
    });
    step("virtual topic", () -> {
      consumer("Consumer.A.VirtualTopic.T").close();
      MessageConsumer b = consumer("Consumer.B.VirtualTopic.T");
      fill("topic://VirtualTopic.T", 2);
      return List.of(take(consumer("Consumer.A.VirtualTopic.T"), 2), b.receive(WAIT_MS).getJMSDestination());
    });
  }
}
