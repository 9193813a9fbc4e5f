import javax.jms.*;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.apache.activemq.command.*;

/** The Joram tests through ActiveMQ's own client. */
public class JoramDriver extends JoramTests {
  static { System.setProperty("org.apache.activemq.SERIALIZABLE_PACKAGES", "java.lang,java.util"); }

  ConnectionFactory factory(String address, String options) { return new ActiveMQConnectionFactory("tcp://" + address + options); }
  Queue queue(String name) { return new ActiveMQQueue(name); }
  Topic topic(String name) { return new ActiveMQTopic(name); }
}
