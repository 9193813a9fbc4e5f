import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.*;
import javax.jms.*;
import javax.jms.Queue;
import javax.naming.*;
import junit.framework.*;
import org.objectweb.jtests.jms.admin.Admin;

/** Runs the Joram JMS 1.1 conformance tests with any client. Each connection goes to the next node. */
public abstract class JoramTests implements Admin {
  static final String[] SUITES = {
    "connection.Connection", "connection.TopicConnection", "message.headers.MessageHeader", "message.MessageBody",
    "message.MessageDefault", "message.MessageType", "message.properties.JMSXProperty", "message.properties.MessagePropertyConversion",
    "message.properties.MessageProperty", "queue.QueueBrowser", "queue.TemporaryQueue", "selector.SelectorSyntax", "selector.Selector",
    "session.QueueSession", "session.Session", "session.TopicSession", "session.UnifiedSession", "topic.TemporaryTopic"
  };
  static final Map<String, Object> bound = new HashMap<>();
  static String[] addresses;
  static int connections;

  abstract ConnectionFactory factory(String address, String options);
  abstract Queue queue(String name);
  abstract Topic topic(String name);

  public void main(String[] args) throws Exception {
    addresses = args;
    Connection cleaner = factory(args[0], "?jms.prefetchPolicy.all=0").createConnection();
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
  static void drainQueues(Connection connection) throws Exception {
    var session = connection.createSession(false, Session.AUTO_ACKNOWLEDGE);
    for (Object each : bound.values()) {
      if (!(each instanceof Queue queue)) continue;
      var consumer = session.createConsumer(queue);
      while (consumer.receiveNoWait() != null) continue;
    }
    session.close();
    bound.clear();
  }

  public String getName() { return getClass().getName(); }

  public Context createContext() {
    return (Context) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Context.class},
        (proxy, method, args) -> method.getName().equals("lookup") ? bound.get(args[0].toString()) : null);
  }

  public void createConnectionFactory(String name) {
    Class<?>[] kinds = {QueueConnectionFactory.class, TopicConnectionFactory.class};
    bound.put(name, Proxy.newProxyInstance(getClass().getClassLoader(), kinds, (proxy, method, args) -> {
      try {
        return method.invoke(factory(addresses[connections++ % addresses.length], ""), args);
      } catch (InvocationTargetException error) {
        throw error.getCause();
      }
    }));
  }

  public void createQueueConnectionFactory(String name) { createConnectionFactory(name); }
  public void createTopicConnectionFactory(String name) { createConnectionFactory(name); }
  public void createQueue(String name) { bound.put(name, queue(name)); }
  public void createTopic(String name) { bound.put(name, topic(name)); }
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
