import static com.rabbitmq.client.amqp.ConsumerBuilder.StreamOffsetSpecification.FIRST;
import static com.rabbitmq.client.amqp.Management.QueueType.*;

import com.rabbitmq.client.amqp.*;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.UnaryOperator;

/** RabbitMQ's Java client: management, publishers, consumers, streams, and request and reply. */
public class RabbitDriver {
  static final int WAIT_S = 10;
  static final Environment environment = new AmqpEnvironmentBuilder().build();
  static String[] uris;
  static String name;
  static Connection connection;
  static Management management;

  record Delivery(Consumer.Context context, Message message) {
    String body() { return new String(message.body()); }
    public String toString() { return body() + "/" + message.deliveryCount(); }
  }

  record Inbox(Consumer consumer, BlockingQueue<Delivery> arrived) {
    Delivery next() throws Exception { return Objects.requireNonNull(arrived.poll(WAIT_S, TimeUnit.SECONDS), "no delivery"); }
    Delivery none() throws Exception { return arrived.poll(300, TimeUnit.MILLISECONDS); }
  }

  static Inbox consume(UnaryOperator<ConsumerBuilder> options) {
    var arrived = new LinkedBlockingQueue<Delivery>();
    var builder = connection.consumerBuilder().queue(name).messageHandler((context, message) -> arrived.add(new Delivery(context, message)));
    return new Inbox(options.apply(builder).build(), arrived);
  }

  static Inbox consume() { return consume(builder -> builder); }

  static Object publish(Publisher publisher, Message message) throws Exception {
    var status = new CompletableFuture<Publisher.Status>();
    publisher.publish(message, context -> status.complete(context.status()));
    return status.get(WAIT_S, TimeUnit.SECONDS);
  }

  static List<Object> fill(String... bodies) throws Exception {
    List<Object> statuses = new ArrayList<>();
    try (Publisher publisher = connection.publisherBuilder().queue(name).build()) {
      for (String body : bodies)
        statuses.add(publish(publisher, publisher.message(body.getBytes()).subject(body).property("body", body).annotation("x-stream-filter-value", body)));
    }
    return statuses;
  }

  static Management.QueueSpecification quorum() { return management.queue(name).type(QUORUM); }

  static Object attempt(Callable<Object> action) {
    try {
      return action.call();
    } catch (Exception error) {
      error.printStackTrace();
      return error.getClass().getSimpleName();
    }
  }

  static void step(String title, Callable<Object> action) {
    name = "java" + Long.toHexString(System.nanoTime());
    try (Connection opened = environment.connectionBuilder().uri(uris[uris.length - 1]).build()) {
      connection = opened;
      management = opened.management();
      System.out.printf("[\"%s\", \"%s\"]%n", title, String.valueOf(attempt(action)).replace(name, "N"));
      management.queueDelete(name);
    }
  }

  public static void main(String[] args) {
    uris = Arrays.stream(args).map(address -> "amqp://guest:guest@" + address + "/%2f").toArray(String[]::new);
    connections();
    management();
    deliveries();
    streams();
    System.exit(0);
  }

  static void connections() {
    step("wrong password", () -> environment.connectionBuilder().uri(uris[0].replace("guest:guest", "nobody:wrong")).saslMechanism("PLAIN").build());
    step("missing virtual host", () -> environment.connectionBuilder().uri(uris[0].replace("%2f", name)).build());
    step("affinity: the leader is named as its node names itself", () -> {
      String leader = quorum().declare().leader();
      var affinity = environment.connectionBuilder().uris(uris).affinity().queue(name).operation(ConnectionSettings.Affinity.Operation.PUBLISH);
      affinity.connection().build().close();
      List<String> nodes = new ArrayList<>();
      for (String uri : uris)
        try (Connection each = environment.connectionBuilder().uri(uri).build()) { nodes.add(each.connectionInfo().brokerNode()); }
      return nodes.contains(leader);
    });
  }

  static void management() {
    for (var type : Management.QueueType.values()) step("declare: " + type, () -> {
      management.queue(name).type(type).maxLengthBytes(ByteCapacity.GB(1)).declare();
      var info = management.queueInfo(name);
      return List.of(info.name(), info.type(), info.durable(), info.exclusive(), new TreeMap<>(info.arguments()), info.members().contains(info.leader()));
    });
    step("declare: no type", () -> management.queue(name).declare().type());
    step("declare: no name", () -> {
      var info = management.queue().exclusive(true).autoDelete(true).declare();
      return List.of(info.name().isEmpty(), info.exclusive(), info.autoDelete());
    });
    step("declare: conflict", () -> List.of(quorum().declare().name(), attempt(() -> quorum().maxLength(1).declare()), quorum().declare().name()));
    step("declare: invalid argument", () -> quorum().argument("x-max-length", "many").declare());
    step("declare: unknown exchange type", () -> { management.exchange(name).type("unknown").declare(); return "declared"; });
    step("missing queue", () -> List.of(attempt(() -> management.queueInfo(name)), attempt(() -> management.queuePurge(name)), attempt(() -> fill("a")), attempt(() -> consume())));
    step("missing exchange", () -> List.of(attempt(() -> connection.publisherBuilder().exchange(name).build()), attempt(() -> {
      management.binding().sourceExchange(name).destinationQueue(quorum().declare().name()).bind();
      return "bound";
    })));
    step("counts and purge", () -> {
      management.queue(name).type(CLASSIC).declare();
      fill("a", "b");
      List<Object> before = List.of(management.queueInfo(name).messageCount(), management.queuePurge(name).messageCount());
      consume();
      return List.of(before, management.queueInfo(name).consumerCount());
    });
    step("bindings with arguments, and between exchanges", () -> {
      quorum().declare();
      management.exchange(name).type(Management.ExchangeType.HEADERS).declare();
      management.binding().sourceExchange("amq.direct").destinationExchange(name).key(name).bind();
      for (String colour : List.of("red", "blue")) management.binding().sourceExchange(name).destinationQueue(name).argument("colour", colour).bind();
      management.unbind().sourceExchange(name).destinationQueue(name).argument("colour", "blue").unbind();
      Publisher publisher = connection.publisherBuilder().exchange("amq.direct").key(name).build();
      List<Object> statuses = new ArrayList<>();
      for (String colour : List.of("red", "blue")) statuses.add(publish(publisher, publisher.message().property("colour", colour)));
      management.unbind().sourceExchange("amq.direct").destinationExchange(name).key(name).unbind();
      statuses.add(publish(publisher, publisher.message().property("colour", "red")));
      management.exchangeDelete(name);
      return statuses;
    });
  }

  static void deliveries() {
    step("requeue and discard", () -> {
      management.queue(name + "dead").exclusive(true).declare();
      quorum().deadLetterExchange("").deadLetterRoutingKey(name + "dead").declare();
      fill("a");
      Inbox inbox = consume();
      inbox.next().context.requeue();
      Delivery second = inbox.next();
      second.context.requeue(Map.of("x-opt-reason", "busy"), true);
      Delivery third = inbox.next();
      third.context.discard();
      Delivery dead = consume(builder -> builder.queue(name + "dead")).next();
      return List.of(second, third, dead.body(), dead.message.annotation("x-first-death-reason"));
    });
    step("delayed retry", () -> {
      quorum().declare();
      fill("a");
      Inbox inbox = consume();
      inbox.next().context.delayedRetry(Duration.ofSeconds(2));
      Delivery early = inbox.none();
      return early == null ? "later: " + inbox.next() : "at once: " + early;
    });
    step("batch accept", () -> {
      quorum().declare();
      fill("a", "b", "c", "d");
      Inbox inbox = consume();
      Consumer.Context first = inbox.next().context;
      var batch = first.batch(3);
      for (var each : List.of(first, inbox.next().context, inbox.next().context)) batch.add(each);
      batch.accept();
      inbox.next();
      inbox.consumer.close();
      return consume().next().body();
    });
    step("pause", () -> {
      quorum().declare();
      Inbox inbox = consume();
      inbox.consumer.pause();
      fill("a");
      Delivery paused = inbox.none();
      inbox.consumer.unpause();
      return Arrays.asList(paused, inbox.next());
    });
    step("credit follows settlement", () -> {
      quorum().declare();
      fill("a", "b", "c");
      Inbox inbox = consume(builder -> builder.initialCredits(1));
      Delivery first = inbox.next(), early = inbox.none();
      first.context.accept();
      return Arrays.asList(first, early, inbox.next());
    });
    step("pre-settled", () -> {
      quorum().declare();
      fill("a");
      Inbox inbox = consume(ConsumerBuilder::preSettled);
      Delivery delivery = inbox.next();
      inbox.consumer.close();
      return Arrays.asList(delivery, consume().none());
    });
    step("full queue", () -> {
      management.queue(name).type(CLASSIC).maxLength(1).overflowStrategy("reject-publish").declare();
      return fill("a", "b");
    });
    step("deleted queue", () -> {
      quorum().declare();
      var cause = new CompletableFuture<Throwable>();
      consume(builder -> builder.listeners(change -> {
        if (change.currentState() == Resource.State.CLOSED) cause.complete(change.failureCause());
      }));
      management.queueDelete(name);
      return cause.get(WAIT_S, TimeUnit.SECONDS).getClass().getSimpleName();
    });
    step("request and reply", () -> {
      quorum().declare();
      try (Connection server = environment.connectionBuilder().uri(uris[0]).build()) {
        server.responderBuilder().requestQueue(name)
            .handler((context, request) -> context.message((new String(request.body()) + " " + context.isRequesterAlive(request)).getBytes())).build();
        Requester requester = connection.requesterBuilder().requestAddress().queue(name).requester().build();
        return new String(requester.publish(requester.message("ping".getBytes())).get(WAIT_S, TimeUnit.SECONDS).body());
      }
    });
  }

  static void stream(String title, UnaryOperator<ConsumerBuilder.StreamOptions> options) {
    step("stream: " + title, () -> {
      management.queue(name).type(STREAM).declare();
      fill("a", "b", "c");
      Delivery first = consume(builder -> options.apply(builder.stream().offset(FIRST)).builder()).next();
      return first.body() + " at " + first.message.annotation("x-stream-offset");
    });
  }

  static void streams() {
    stream("first", options -> options);
    stream("offset", options -> options.offset(1));
    stream("timestamp", options -> options.offset(Instant.EPOCH));
    stream("interval", options -> options.offset("1h"));
    stream("filter values", options -> options.filterValues("b", "c"));
    stream("properties", options -> options.filter().subject("c").stream());
    stream("application properties", options -> options.filter().property("body", "&s:b").stream());
    stream("SQL", options -> options.filter().sql("body = 'c'").stream());
  }
}
