import org.apache.activemq.artemis.core.config.impl.ConfigurationImpl;
import org.apache.activemq.artemis.core.server.embedded.EmbeddedActiveMQ;

/** Artemis on loopback, in memory. Argument: the AMQP port. */
public class Artemis {
  public static void main(String[] args) throws Exception {
    var config = new ConfigurationImpl().setPersistenceEnabled(false).setSecurityEnabled(false);
    new EmbeddedActiveMQ().setConfiguration(config.addAcceptorConfiguration("amqp", "tcp://127.0.0.1:" + args[0] + "?protocols=AMQP")).start();
    System.out.println("ready");
    Thread.currentThread().join();
  }
}
