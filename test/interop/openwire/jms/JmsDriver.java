import static jakarta.jms.Session.*;

import jakarta.jms.*;
import java.util.*;
import org.apache.activemq.*;
import org.apache.activemq.command.ActiveMQDestination;
import org.apache.activemq.command.ActiveMQMessage;

/** The JMS cases through ActiveMQ's own client, and the features that only it has. */
public class JmsDriver extends JmsCases {
  ConnectionFactory factory(String address, String options) {
    return new ActiveMQConnectionFactory("failover:(tcp://" + address + ")?maxReconnectAttempts=0&" + options);
  }

  Destination to(String name) { return ActiveMQDestination.createDestination(name, ActiveMQDestination.QUEUE_TYPE); }

  void run() throws Exception {
    for (boolean compressed : List.of(false, true))
      bodies("bodies, compressed " + compressed, "jms.useCompression=" + compressed, "a\0\u00e9\ud83d\ude00\ud83d".repeat(20_000));
    properties("a b=c", 3, "list", List.of(1, Map.of("k", 2L)));
    messages();
    acknowledgements(ActiveMQSession.INDIVIDUAL_ACKNOWLEDGE);
    destinations();
    step("producer window", () -> {
      Session s = session(AUTO_ACKNOWLEDGE, "jms.useAsyncSend=true&jms.producerWindowSize=8000");
      MessageProducer producer = s.createProducer(to("window"));
      for (int at = 0; at < 100; at++) producer.send(s.createTextMessage("x".repeat(1000)));
      return take(consumer("window"), 100).size();
    });
    step("redelivery and dead letter", () -> {
      fill("poison", 1);
      Session s = session(SESSION_TRANSACTED, "jms.redeliveryPolicy.initialRedeliveryDelay=0&jms.redeliveryPolicy.redeliveryDelay=0");
      MessageConsumer c = s.createConsumer(to("poison"));
      List<String> all = new ArrayList<>();
      for (int at = 0; at < 7; at++, s.rollback()) all.add(show(c.receive(WAIT_MS)));
      ActiveMQMessage dead = (ActiveMQMessage) consumer("ActiveMQ.DLQ").receive(WAIT_MS);
      return List.of(all, show(dead), dead.getOriginalDestination(), dead.getStringProperty("dlqDeliveryFailureCause").substring(0, 39));
    });
    step("XA", () -> {
      XAConnection connection = new ActiveMQXAConnectionFactory("tcp://" + addresses[0]).createXAConnection();
      open.add(connection);
      return connection.createXASession().getXAResource().recover(javax.transaction.xa.XAResource.TMSTARTRSCAN).length;
    });
  }
}
