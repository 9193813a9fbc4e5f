import java.io.File;
import org.apache.activemq.broker.BrokerService;

/** ActiveMQ on loopback. Arguments: data directory, STOMP port, and optionally an OpenWire port and an AMQP port. */
public class Broker {
  public static void main(String[] args) throws Exception {
    BrokerService broker = new BrokerService();
    broker.setDataDirectoryFile(new File(args[0]));
    broker.setUseJmx(false);
    broker.setSchedulerSupport(true);
    broker.addConnector("stomp://127.0.0.1:" + args[1] + "?transport.hbGracePeriodMultiplier=2");
    if (args.length > 2) broker.addConnector("tcp://127.0.0.1:" + args[2]);
    if (args.length > 3) broker.addConnector("amqp://127.0.0.1:" + args[3]);
    broker.start();
    System.out.println("ready");
    broker.waitUntilStopped();
  }
}
