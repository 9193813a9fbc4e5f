import javax.jms.*;
import org.apache.qpid.jms.*;

/** The Joram tests through Qpid JMS 1, the line that implements `javax.jms`. */
public class QpidJoramDriver extends JoramTests {
  ConnectionFactory factory(String address, String options) {
    String trusted = "jms.deserializationPolicy.allowList=java.lang,java.util";
    return new JmsConnectionFactory("amqp://" + address + (options.isEmpty() ? "?" : options + "&") + trusted);
  }

  Queue queue(String name) { return new JmsQueue(name); }
  Topic topic(String name) { return new JmsTopic(name); }
}
