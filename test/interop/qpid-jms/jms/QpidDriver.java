import static jakarta.jms.Session.*;

import jakarta.jms.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.qpid.jms.*;

/** The JMS cases of OpenWire through Qpid JMS, and those in which it relies on the broker more than ActiveMQ's client does. */
public class QpidDriver extends JmsCases {
  static final int INDIVIDUAL_ACKNOWLEDGE = 101;
  static final String TOPIC = "topic://";

  ConnectionFactory factory(String address, String options) {
    return new JmsConnectionFactory("amqp://" + address + (options.isEmpty() ? "" : "?" + options));
  }

  Destination to(String name) { return name.startsWith(TOPIC) ? new JmsTopic(name.substring(TOPIC.length())) : new JmsQueue(name); }

  void run() throws Exception {
    bodies("bodies", "jms.deserializationPolicy.allowList=java.lang", "a\0\u00e9\ud83d\ude00".repeat(20_000));
    properties();
    messages();
    acknowledgements(INDIVIDUAL_ACKNOWLEDGE);
    destinations();
    redeliveries();
    sends();
  }

  void redeliveries() throws Exception {
    step("rollbacks until the dead letter", () -> {
      fill("poison", 1);
      Session s = session(SESSION_TRANSACTED, "");
      MessageConsumer c = s.createConsumer(to("poison"));
      List<String> all = new ArrayList<>();
      for (Message each; all.size() < 9 && (each = c.receive(all.size() < 7 ? WAIT_MS : 2000)) != null; s.rollback()) all.add(show(each));
      s.close();
      return List.of(all, take(consumer("ActiveMQ.DLQ"), 0).size());
    });
    step("the client's redelivery limit", () -> {
      fill("limit", 1);
      Session s = session(SESSION_TRANSACTED, "jms.redeliveryPolicy.maxRedeliveries=1");
      MessageConsumer c = s.createConsumer(to("limit"));
      List<String> all = new ArrayList<>();
      for (int at = 0; at < 3; at++, s.rollback()) all.add(show(c.receive(at < 2 ? WAIT_MS : 2000)));
      return List.of(all, take(consumer("ActiveMQ.DLQ"), 1).size());
    });
    step("recover", () -> {
      fill("recover", 3);
      Session s = session(CLIENT_ACKNOWLEDGE, "");
      MessageConsumer c = s.createConsumer(to("recover"));
      c.receive(WAIT_MS).acknowledge();
      c.receive(WAIT_MS);
      s.recover();
      return take(c, 2);
    });
    step("a listener throws", () -> {
      fill("listener", 1);
      var seen = new LinkedBlockingQueue<Object>();
      var calls = new AtomicInteger();
      consumer("listener").setMessageListener(message -> {
        seen.add(attempt(() -> show(message)));
        if (calls.incrementAndGet() == 1) throw new IllegalArgumentException("the first attempt fails");
      });
      return Arrays.asList(seen.poll(WAIT_MS, TimeUnit.MILLISECONDS), seen.poll(WAIT_MS, TimeUnit.MILLISECONDS));
    });
    step("a transaction over two queues", () -> {
      fill("from", 3);
      Session s = session(SESSION_TRANSACTED, "");
      MessageConsumer from = s.createConsumer(to("from")), into = consumer("into");
      send(s, "into", "dropped " + show(from.receive(WAIT_MS)));
      s.rollback();
      for (int at = 0; at < 3; at++) send(s, "into", "kept " + show(from.receive(WAIT_MS)));
      List<String> before = take(into, 0);
      s.commit();
      s.close();
      return List.of(before, take(into, 3), take(consumer("from"), 0));
    });
  }

  void sends() throws Exception {
    step("delivery delay", () -> {
      Session s = session();
      MessageProducer delayed = s.createProducer(to("deferred"));
      delayed.setDeliveryDelay(3000);
      delayed.send(s.createTextMessage("late"));
      send(s, "deferred", "early");
      return take(consumer("deferred"), 2);
    });
    step("anonymous producer", () -> {
      Session s = session();
      MessageConsumer queue = consumer("twin"), topic = consumer("topic://twin");
      MessageProducer producer = s.createProducer(null);
      for (String name : List.of("twin", "topic://twin")) producer.send(to(name), s.createTextMessage(name));
      return List.of(take(queue, 1), take(topic, 1));
    });
    for (String options : List.of("jms.forceAsyncSend=true", "jms.presettlePolicy.presettleAll=true")) step("beyond the credit, " + options, () -> {
      Session s = session(AUTO_ACKNOWLEDGE, options);
      MessageProducer producer = s.createProducer(to("credit"));
      for (int at = 0; at < 1100; at++) producer.send(s.createTextMessage("x"));
      return take(s.createConsumer(to("credit")), 1100).size();
    });
    step("no local", () -> {
      Session s = session();
      MessageConsumer c = s.createConsumer(to("topic://local"), null, true);
      send(s, "topic://local", "own");
      send(session(), "topic://local", "other");
      return take(c, 1);
    });
    step("invalid selector", () -> session(AUTO_ACKNOWLEDGE, "jms.validateSelector=false").createConsumer(to("invalid"), "a = = 1"));
    step("deleted temporary queue", () -> {
      Session s = session();
      TemporaryQueue queue = s.createTemporaryQueue();
      String name = queue.getQueueName();
      queue.delete();
      session().createProducer(new JmsTemporaryQueue(name)).send(s.createMessage());
      return "sent";
    });
  }
}
