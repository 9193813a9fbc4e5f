import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.RPCHook;

/** Builds clients for the steps. Each gets the next node as its only name server. Compiles against 4.9 and 5.x. */
class Clients {
  static final String RUN = Long.toString(System.currentTimeMillis(), 36);
  static final AtomicInteger COUNT = new AtomicInteger();
  static String[] nodes;

  static RPCHook signed() {
    return new AclClientRPCHook(new SessionCredentials("interop", "interop-secret"));
  }

  static <T extends ClientConfig> T configured(T client) {
    int number = COUNT.incrementAndGet();
    client.setNamesrvAddr(nodes[number % nodes.length]);
    client.setInstanceName(RUN + "-" + number);
    client.setPollNameServerInterval(2000);
    client.setHeartbeatBrokerInterval(3000);
    return client;
  }

  static DefaultMQProducer producer(RPCHook hook) throws Exception {
    DefaultMQProducer producer = configured(new DefaultMQProducer("producers-" + RUN, hook));
    producer.setSendMsgTimeout(20_000);
    producer.start();
    return producer;
  }

  static DefaultMQPushConsumer consumer(String group) {
    DefaultMQPushConsumer consumer = configured(new DefaultMQPushConsumer(group + "-" + RUN, signed(), new AllocateMessageQueueAveragely()));
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setConsumeThreadMin(1);
    return consumer;
  }

  /** Starts the consumer, and returns what it receives. */
  static BlockingQueue<MessageExt> started(DefaultMQPushConsumer consumer) throws Exception {
    BlockingQueue<MessageExt> received = new LinkedBlockingQueue<>();
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
      received.addAll(messages);
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    consumer.start();
    return received;
  }

  /** The first `count` messages of a topic, and any that follow within a second. */
  static List<MessageExt> read(String topic, int count) throws Exception {
    DefaultMQPushConsumer consumer = consumer("reader" + COUNT.incrementAndGet());
    consumer.subscribe(topic, "*");
    try {
      return take(started(consumer), count);
    } finally {
      consumer.shutdown();
    }
  }

  static <T> List<T> take(BlockingQueue<T> queue, int count) throws Exception {
    List<T> taken = new ArrayList<>();
    for (T next; (next = queue.poll(taken.size() < count ? 90 : 1, TimeUnit.SECONDS)) != null; ) taken.add(next);
    return taken;
  }

  /** Repeats the call while it throws or returns null. */
  static <T> T eventually(Callable<T> call) throws Exception {
    for (long deadline = System.currentTimeMillis() + 60_000; ; Thread.sleep(300)) {
      try {
        T value = call.call();
        if (value != null || System.currentTimeMillis() > deadline) return value;
      } catch (Exception error) {
        if (System.currentTimeMillis() > deadline) throw error;
      }
    }
  }

  static Method method(Object target, String name) {
    return Arrays.stream(target.getClass().getMethods()).filter(each -> each.getName().equals(name))
        .min(Comparator.comparingInt(Method::getParameterCount)).orElseThrow();
  }

  static String topic(DefaultMQProducer producer, String name, int queues) throws Exception {
    String topic = name + "-" + RUN;
    Method create = method(producer, "createTopic");
    Object[] arguments = Arrays.copyOf(new Object[] {"TBW102", topic, queues}, create.getParameterCount());
    eventually(() -> {
      create.invoke(producer, arguments);
      return producer.fetchPublishMessageQueues(topic);
    });
    return topic;
  }

  static void broadcast(DefaultMQPushConsumer consumer) throws Exception {
    Method set = method(consumer, "setMessageModel");
    set.invoke(consumer, set.getParameterTypes()[0].getField("BROADCASTING").get(null));
  }

  static Message message(String topic, String body) {
    return new Message(topic, body.getBytes(StandardCharsets.UTF_8));
  }

  static String body(Message message) {
    return new String(message.getBody(), StandardCharsets.UTF_8);
  }

  static List<String> sortedBodies(List<MessageExt> messages) {
    return messages.stream().map(Clients::body).sorted().toList();
  }
}
