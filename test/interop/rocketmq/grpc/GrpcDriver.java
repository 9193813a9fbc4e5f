import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.BooleanSupplier;
import java.util.regex.*;
import java.util.stream.Collectors;
import org.apache.rocketmq.client.apis.*;
import org.apache.rocketmq.client.apis.consumer.*;
import org.apache.rocketmq.client.apis.message.*;
import org.apache.rocketmq.client.apis.producer.*;

/** The driver of rocketmq-client-java, with its default TLS. Each step has its own topic and group, and all run at once. */
public class GrpcDriver {
  static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();
  static final Duration INVISIBLE = Duration.ofSeconds(10);
  static String endpoints;

  interface Step { Object run(String topic) throws Exception; }
  interface Work { void run() throws Exception; }

  static ClientConfiguration config(String secret) {
    return ClientConfiguration.newBuilder().setEndpoints(endpoints).setRequestTimeout(Duration.ofSeconds(15))
        .setCredentialProvider(new StaticSessionCredentialsProvider("interop", secret)).build();
  }

  static ProducerBuilder producer(String topic) {
    return PROVIDER.newProducerBuilder().setClientConfiguration(config("interop-secret")).setTopics(topic);
  }

  static SimpleConsumer simple(String topic, String group, FilterExpression filter) throws Exception {
    return PROVIDER.newSimpleConsumerBuilder().setClientConfiguration(config("interop-secret")).setConsumerGroup(group)
        .setAwaitDuration(Duration.ofSeconds(5)).setSubscriptionExpressions(Map.of(topic, filter)).build();
  }

  static SimpleConsumer simple(String topic) throws Exception { return simple(topic, topic, FilterExpression.SUB_ALL); }

  static void push(String topic, MessageListener listener) throws Exception {
    PROVIDER.newPushConsumerBuilder().setClientConfiguration(config("interop-secret")).setConsumerGroup(topic)
        .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL)).setMessageListener(listener).build();
  }

  static MessageBuilder message(String topic, String body) {
    return PROVIDER.newMessageBuilder().setTopic(topic).setBody(body.getBytes(StandardCharsets.UTF_8));
  }

  static String text(MessageView message) { return StandardCharsets.UTF_8.decode(message.getBody()).toString(); }

  static List<MessageView> take(SimpleConsumer consumer, int count, boolean acks, long milliseconds) throws Exception {
    List<MessageView> taken = new ArrayList<>();
    long end = System.currentTimeMillis() + milliseconds;
    do {
      for (MessageView message : consumer.receive(16, INVISIBLE)) {
        taken.add(message);
        if (acks) consumer.ack(message);
      }
    } while (taken.size() < count && System.currentTimeMillis() < end);
    return taken;
  }

  static MessageView one(SimpleConsumer consumer, boolean acks) throws Exception { return take(consumer, 1, acks, 90_000).get(0); }

  /** The sorted bodies of `count` messages and of any that follow soon. */
  static List<String> all(SimpleConsumer consumer, int count) throws Exception {
    List<MessageView> taken = take(consumer, count, true, 90_000);
    taken.addAll(take(consumer, 1, true, 0));
    return taken.stream().map(GrpcDriver::text).sorted().collect(Collectors.toList());
  }

  static void until(BooleanSupplier isDone) throws Exception {
    for (int tries = 0; tries < 900 && !isDone.getAsBoolean(); tries++) Thread.sleep(100);
  }

  static String codeOf(Work work) {
    try {
      work.run();
      return "ok";
    } catch (Exception error) {
      for (Throwable cause = error; cause != null; cause = cause.getCause()) {
        Matcher code = Pattern.compile("response-code=(\\d+)").matcher(String.valueOf(cause.getMessage()));
        if (code.find()) return code.group(1);
      }
      return error.getClass().getSimpleName();
    }
  }

  static Object normal(String topic) throws Exception {
    SendReceipt receipt = producer(topic).build()
        .send(message(topic, "hello").setTag("paid").setKeys("k1", "k2").addProperty("colour", "green").build());
    MessageView got = one(simple(topic), true);
    return List.of(text(got), got.getTag().get(), got.getKeys(), got.getProperties().get("colour"), got.getDeliveryAttempt(),
        got.getMessageId().equals(receipt.getMessageId()));
  }

  static Object large(String topic) throws Exception {
    Producer producer = producer(topic).build();
    producer.send(message(topic, "x".repeat(3 << 20)).build());
    return List.of(text(one(simple(topic), true)).length(), codeOf(() -> producer.send(message(topic, "x".repeat((4 << 20) + 1)).build())));
  }

  static Object filters(String topic) throws Exception {
    Producer producer = producer(topic).build();
    String[] tags = {"a", "b", "c", "a"};
    for (int at = 0; at < tags.length; at++) producer.send(message(topic, tags[at] + at).setTag(tags[at]).addProperty("n", "" + at).build());
    return List.of(all(simple(topic, topic, new FilterExpression("a || c")), 3),
        all(simple(topic, topic + "-sql", new FilterExpression("n > 0 AND TAGS <> 'c'", FilterExpressionType.SQL92)), 2));
  }

  static Object invisible(String topic) throws Exception {
    producer(topic).build().send(message(topic, "a").build());
    SimpleConsumer consumer = simple(topic);
    MessageView first = one(consumer, false), second = one(consumer, false);
    String expired = codeOf(() -> consumer.ack(first));
    consumer.changeInvisibleDuration(second, Duration.ofSeconds(60));
    return List.of(second.getDeliveryAttempt(), expired, take(consumer, 1, true, 12_000).size(), codeOf(() -> consumer.ack(second)));
  }

  static Object delay(String topic) throws Exception {
    Producer producer = producer(topic).build();
    SimpleConsumer consumer = simple(topic);
    long due = (System.currentTimeMillis() / 1000 + 9) * 1000;
    producer.send(message(topic, "later").setDeliveryTimestamp(due).build());
    SendReceipt receipt = producer.send(message(topic, "recalled").setDeliveryTimestamp(due).build());
    boolean recalled = producer.recallMessage(topic, receipt.getRecallHandle()).getMessageId().equals(receipt.getMessageId());
    MessageView got = one(consumer, true);
    boolean early = System.currentTimeMillis() < due - 1000;
    return List.of(text(got), early, got.getDeliveryTimestamp().get() - due, recalled, take(consumer, 1, true, 0).size());
  }

  static Object transaction(String topic) throws Exception {
    Set<String> checked = new ConcurrentSkipListSet<>();
    Producer producer = producer(topic).setTransactionChecker(message -> {
      checked.add(text(message));
      return text(message).equals("checked-commit") ? TransactionResolution.COMMIT : TransactionResolution.ROLLBACK;
    }).build();
    for (String body : List.of("commit", "rollback", "checked-commit", "checked-rollback")) {
      Transaction transaction = producer.beginTransaction();
      producer.send(message(topic, body).build(), transaction);
      if (body.equals("commit")) transaction.commit();
      if (body.equals("rollback")) transaction.rollback();
    }
    until(() -> checked.size() >= 2);
    return List.of(all(simple(topic), 2), checked);
  }

  /** The group allows two deliveries. With `ordered`, the failing message holds back the next one. */
  static Object deadLetter(String topic, boolean ordered) throws Exception {
    Producer producer = producer(topic).build();
    for (String body : List.of("a", "bad", "c"))
      producer.send((ordered ? message(topic, body).setMessageGroup("g") : message(topic, body)).build());
    List<String> seen = new CopyOnWriteArrayList<>();
    push(topic, message -> {
      seen.add(text(message) + "#" + message.getDeliveryAttempt());
      return text(message).equals("bad") ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
    });
    until(() -> seen.size() >= 4);
    List<String> letters = all(simple("%DLQ%" + topic, topic + "-dlq", FilterExpression.SUB_ALL), 1);
    if (!ordered) seen.sort(null);
    return List.of(seen, letters);
  }

  static Object async(String topic) throws Exception {
    Producer producer = producer(topic).build();
    Set<String> seen = ConcurrentHashMap.newKeySet();
    List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
    for (int at = 0; at < 300; at++) sends.add(producer.sendAsync(message(topic, "" + at).build()));
    for (CompletableFuture<SendReceipt> send : sends) send.get();
    push(topic, message -> {
      seen.add(text(message));
      return ConsumeResult.SUCCESS;
    });
    until(() -> seen.size() >= 300);
    return seen.size();
  }

  public static void main(String[] addresses) throws Exception {
    endpoints = String.join(";", addresses);
    Map<String, Step> steps = Map.of("normal", GrpcDriver::normal, "large", GrpcDriver::large, "filters", GrpcDriver::filters,
        "invisible", GrpcDriver::invisible, "delay", GrpcDriver::delay, "transaction", GrpcDriver::transaction,
        "retry", topic -> deadLetter(topic, false), "fifo", topic -> deadLetter(topic, true), "async", GrpcDriver::async,
        "secret", topic -> codeOf(() -> producer(topic).setClientConfiguration(config("wrong")).build()));
    ExecutorService threads = Executors.newCachedThreadPool();
    Map<String, Future<Object>> outcomes = new TreeMap<>();
    steps.forEach((name, step) -> outcomes.put(name, threads.submit(() -> step.run("java-" + name))));
    for (Map.Entry<String, Future<Object>> each : outcomes.entrySet()) {
      Object outcome;
      try {
        outcome = each.getValue().get();
      } catch (ExecutionException error) {
        error.printStackTrace();
        outcome = "failed: " + error.getCause().getClass().getSimpleName();
      }
      System.out.println("[\"" + each.getKey() + "\",\"" + outcome + "\"]");
    }
    Runtime.getRuntime().halt(0);
  }
}
