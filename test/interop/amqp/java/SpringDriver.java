// Spring AMQP: RabbitAdmin, correlated confirms and returns, both listener containers, request-reply, transactions and dead letters.
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.springframework.amqp.*;
import org.springframework.amqp.core.*;
import org.springframework.amqp.rabbit.connection.*;
import org.springframework.amqp.rabbit.core.*;
import org.springframework.amqp.rabbit.listener.*;
import org.springframework.amqp.rabbit.listener.adapter.MessageListenerAdapter;

public class SpringDriver {
  static final String NAME = "spring" + Long.toHexString(System.nanoTime());

  public static class Upper {
    public String handleMessage(String text) {
      if (text.equals("poison")) throw new AmqpRejectAndDontRequeueException("expected");
      return text.toUpperCase();
    }
  }

  static void show(String step, Object... outcome) {
    System.out.println("[\"" + step + "\",\"" + java.util.Arrays.toString(outcome).replace(NAME, "N") + "\"]");
  }

  static CachingConnectionFactory factory(String address) {
    var factory = new CachingConnectionFactory();
    factory.setAddresses(address);
    return factory;
  }

  public static void main(String[] addresses) {
    try {
      run(factory(addresses[0]), factory(addresses[addresses.length - 1]));
      System.exit(0);
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  static void run(CachingConnectionFactory local, CachingConnectionFactory remote) throws Exception {
    local.setPublisherConfirmType(CachingConnectionFactory.ConfirmType.CORRELATED);
    local.setPublisherReturns(true);
    var admin = new RabbitAdmin(local);
    var exchange = new TopicExchange(NAME);
    var work = QueueBuilder.durable(NAME).deadLetterExchange("").deadLetterRoutingKey(NAME + ".dead").build();
    admin.declareExchange(exchange);
    admin.declareQueue(work);
    admin.declareQueue(QueueBuilder.durable(NAME + ".dead").quorum().build());
    admin.declareBinding(BindingBuilder.bind(work).to(exchange).with("work.#"));
    show("queue info", admin.getQueueInfo(NAME).getMessageCount(), admin.getQueueInfo(NAME + ".missing"));

    var template = new RabbitTemplate(local);
    template.setReplyTimeout(20_000);
    template.setMandatory(true);
    var unroutable = new CorrelationData();
    template.convertAndSend(NAME, "nowhere", "x", unroutable);
    show("return", unroutable.getFuture().get(20, TimeUnit.SECONDS).ack(), unroutable.getReturned().getReplyText());
    var missing = new CorrelationData();
    template.convertAndSend(NAME + ".missing", "", "x", missing);
    var refused = missing.getFuture().get(20, TimeUnit.SECONDS);
    show("missing exchange", refused.ack(), refused.reason());

    var container = new SimpleMessageListenerContainer(remote);
    container.setQueueNames(NAME);
    container.setConcurrentConsumers(2);
    container.setMessageListener(new MessageListenerAdapter(new Upper()));
    container.start();
    show("direct reply-to", template.convertSendAndReceive(NAME, "work.a", "hello"));
    var temporary = new RabbitTemplate(local);
    temporary.setUseTemporaryReplyQueues(true);
    temporary.setReplyTimeout(20_000);
    show("temporary reply queue", temporary.convertSendAndReceive(NAME, "work.a", "again"));
    template.convertAndSend(NAME, "work.b", "poison");
    var dead = template.receive(NAME + ".dead", 20_000).getMessageProperties();
    var death = dead.getXDeathHeader().get(0);
    show("dead letter", death.get("count"), death.get("reason"), death.get("routing-keys"), dead.getContentType());
    container.stop();

    var anonymous = new AnonymousQueue();
    new RabbitAdmin(remote).declareQueue(anonymous);
    admin.declareExchange(new FanoutExchange(NAME + ".events"));
    new RabbitAdmin(remote).declareBinding(BindingBuilder.bind(anonymous).to(new FanoutExchange(NAME + ".events")));
    BlockingQueue<String> events = new LinkedBlockingQueue<>();
    var direct = new DirectMessageListenerContainer(remote);
    direct.setQueues(anonymous);
    direct.setMessageListener(message -> events.add(new String(message.getBody())));
    direct.start();
    var transacted = new RabbitTemplate(remote);
    transacted.setChannelTransacted(true);
    for (var body : List.of("one", "two")) transacted.convertAndSend(NAME + ".events", "", body);
    show("anonymous queue and transactions", events.poll(20, TimeUnit.SECONDS), events.poll(20, TimeUnit.SECONDS));
    direct.stop();

    local.createConnection().createChannel(false).basicConsume(NAME, true, "owner", false, true, null, (tag, message) -> {}, tag -> {});
    try {
      remote.createConnection().createChannel(false).basicConsume(NAME, true, (tag, message) -> {}, tag -> {});
    } catch (java.io.IOException error) {
      var signal = (com.rabbitmq.client.ShutdownSignalException) error.getCause();
      show("exclusive use is recognised", RabbitUtils.isExclusiveUseChannelClose(signal));
    }
  }
}
