import static jakarta.jms.Session.*;

import jakarta.jms.*;
import java.util.*;

/** The shared subscriptions of JMS 2, which ActiveMQ Classic lacks. */
public class SharedDriver extends QpidDriver {
  MessageConsumer share(boolean isDurable, String topic, String selector) throws JMSException {
    Session s = session();
    return isDurable ? s.createSharedDurableConsumer(s.createTopic(topic), topic, selector) : s.createSharedConsumer(s.createTopic(topic), topic, selector);
  }

  Object unsubscribe(String name) { return attempt(() -> { session().unsubscribe(name); return "deleted"; }); }

  void run() throws Exception {
    for (boolean isDurable : List.of(false, true)) {
      String kind = isDurable ? "durable" : "volatile";
      step(kind + ": each message goes to one consumer", () -> {
        String topic = kind + "-split";
        MessageConsumer a = share(isDurable, topic, "n > 0"), b = share(isDurable, topic, "n > 0"), plain = consumer(TOPIC + topic);
        fill(TOPIC + topic, 5);
        int published = take(plain, 5).size();
        List<String> all = take(a, 0);
        all.addAll(take(b, 4 - all.size()));
        Collections.sort(all);
        return List.of(published, all);
      });
      step(kind + ": one consumer leaves", () -> {
        String topic = kind + "-leave";
        MessageConsumer a = share(isDurable, topic, null), b = share(isDurable, topic, null);
        a.close();
        fill(TOPIC + topic, 2);
        return take(b, 2);
      });
      step(kind + ": the last consumer leaves", () -> {
        String topic = kind + "-last";
        share(isDurable, topic, null).close();
        fill(TOPIC + topic, 2);
        return take(share(isDurable, topic, null), isDurable ? 2 : 0);
      });
      step(kind + ": another selector while active", () -> {
        share(isDurable, kind + "-conflict", "n > 0");
        return attempt(() -> share(isDurable, kind + "-conflict", "n > 1") != null);
      });
    }
    step("another selector while inactive", () -> {
      share(true, "changed", "n > 0").close();
      fill("topic://changed", 3);
      MessageConsumer c = share(true, "changed", "n > 1");
      fill("topic://changed", 3);
      return take(c, 1);
    });
    step("unsubscribe", () -> {
      share(true, "gone", null).close();
      fill("topic://gone", 1);
      return List.of(unsubscribe("gone"), unsubscribe("gone"), take(share(true, "gone", null), 0));
    });
    step("a client id has its own subscription", () -> {
      Session s = session(AUTO_ACKNOWLEDGE, "jms.clientID=owner");
      MessageConsumer own = s.createSharedDurableConsumer(s.createTopic("scoped"), "scoped"), global = share(true, "scoped", null);
      fill("topic://scoped", 2);
      return List.of(take(own, 2), take(global, 2));
    });
  }
}
