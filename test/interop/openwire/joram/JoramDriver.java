import java.lang.reflect.Proxy;
import java.util.*;
import javax.naming.*;
import junit.framework.*;
import org.apache.activemq.ActiveMQConnection;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.apache.activemq.command.*;
import org.objectweb.jtests.jms.admin.Admin;

/** Runs the Joram JMS 1.1 conformance tests. Each connection goes to the next node. */
public class JoramDriver implements Admin {
  static final String[] SUITES = {
    "connection.Connection", "connection.TopicConnection", "message.headers.MessageHeader", "message.MessageBody",
    "message.MessageDefault", "message.MessageType", "message.properties.JMSXProperty", "message.properties.MessagePropertyConversion",
    "message.properties.MessageProperty", "queue.QueueBrowser", "queue.TemporaryQueue", "selector.SelectorSyntax", "selector.Selector",
    "session.QueueSession", "session.Session", "session.TopicSession", "session.UnifiedSession", "topic.TemporaryTopic"
  };
  static final Map<String, Object> bound = new HashMap<>();
  static String[] addresses;
  static int connections;

  public static void main(String[] args) throws Exception {
    addresses = args;
    System.setProperty("org.apache.activemq.SERIALIZABLE_PACKAGES", "java.lang,java.util");
    ActiveMQConnection cleaner = (ActiveMQConnection) new ActiveMQConnectionFactory("tcp://" + args[0] + "?jms.prefetchPolicy.all=0").createConnection();
    cleaner.start();
    for (String suite : SUITES) {
      for (Test test : Collections.list(new TestSuite(Class.forName("org.objectweb.jtests.jms.conform." + suite + "Test")).tests())) {
        TestResult result = new TestResult();
        test.run(result);
        for (var failures : List.of(result.errors(), result.failures()))
          for (TestFailure failure : Collections.list(failures)) System.err.println(failure);
        System.out.printf("[\"%s.%s\", %b]%n", suite, ((TestCase) test).getName(), result.wasSuccessful());
        drainQueues(cleaner);
      }
    }
    System.exit(0);
  }

  /** The tests share their queues, and some leave messages behind. */
  static void drainQueues(ActiveMQConnection connection) throws Exception {
    var session = connection.createSession(false, javax.jms.Session.AUTO_ACKNOWLEDGE);
    for (Object each : bound.values()) {
      if (!(each instanceof ActiveMQQueue queue)) continue;
      var consumer = session.createConsumer(queue);
      while (consumer.receiveNoWait() != null) continue;
    }
    session.close();
    bound.clear();
  }

  public String getName() { return "OpenWire"; }

  public Context createContext() {
    return (Context) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Context.class},
        (proxy, method, args) -> method.getName().equals("lookup") ? bound.get(args[0].toString()) : null);
  }

  public void createConnectionFactory(String name) {
    bound.put(name, new ActiveMQConnectionFactory() {
      @Override
      protected ActiveMQConnection createActiveMQConnection(String user, String password) throws javax.jms.JMSException {
        setBrokerURL("tcp://" + addresses[connections++ % addresses.length]);
        return super.createActiveMQConnection(user, password);
      }
    });
  }

  public void createQueueConnectionFactory(String name) { createConnectionFactory(name); }
  public void createTopicConnectionFactory(String name) { createConnectionFactory(name); }
  public void createQueue(String name) { bound.put(name, new ActiveMQQueue(name)); }
  public void createTopic(String name) { bound.put(name, new ActiveMQTopic(name)); }
  public void deleteQueue(String name) {}
  public void deleteTopic(String name) {}
  public void deleteConnectionFactory(String name) {}
  public void deleteQueueConnectionFactory(String name) {}
  public void deleteTopicConnectionFactory(String name) {}
  public void startServer() {}
  public void stopServer() {}
  public void start() {}
  public void stop() {}
}
