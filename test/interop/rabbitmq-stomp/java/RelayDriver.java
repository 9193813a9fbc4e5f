// Spring's STOMP broker relay and user destinations. The driver plays the WebSocket layer: it puts the browsers' frames on the channels.
import java.util.*;
import java.util.concurrent.*;
import org.springframework.messaging.*;
import org.springframework.messaging.converter.StringMessageConverter;
import org.springframework.messaging.simp.*;
import org.springframework.messaging.simp.stomp.*;
import org.springframework.messaging.simp.user.*;
import org.springframework.messaging.support.*;

public class RelayDriver {
  static final String NAME = "relay" + Long.toHexString(System.nanoTime());
  static final Map<String, BlockingQueue<Message<?>>> frames = new ConcurrentHashMap<>();

  /** A user with one session, whose id is the user's name. */
  record User(String name) implements SimpUser, SimpSession {
    public String getName() { return name; }
    public java.security.Principal getPrincipal() { return () -> name; }
    public boolean hasSessions() { return true; }
    public SimpSession getSession(String id) { return this; }
    public Set<SimpSession> getSessions() { return Set.of(this); }
    public String getId() { return name; }
    public SimpUser getUser() { return this; }
    public Set<SimpSubscription> getSubscriptions() { return Set.of(); }
  }

  static class Users implements SimpUserRegistry {
    public SimpUser getUser(String name) { return new User(name); }
    public Set<SimpUser> getUsers() { return Set.of(); }
    public int getUserCount() { return 0; }
    public Set<SimpSubscription> findSubscriptions(SimpSubscriptionMatcher matcher) { return Set.of(); }
  }

  /** One instance of an application. */
  static class Application {
    final ExecutorSubscribableChannel inbound = new ExecutorSubscribableChannel();
    final ExecutorSubscribableChannel broker = new ExecutorSubscribableChannel();
    final SimpMessagingTemplate template = new SimpMessagingTemplate(broker);
    final StompBrokerRelayMessageHandler relay;

    Application(String address) throws Exception {
      var outbound = new ExecutorSubscribableChannel();
      outbound.subscribe(frame -> {
        if (StompHeaderAccessor.getCommand(frame.getHeaders()) != null) framesOf(SimpMessageHeaderAccessor.getSessionId(frame.getHeaders())).add(frame);
      });
      relay = new StompBrokerRelayMessageHandler(inbound, outbound, broker, List.of("/topic", "/queue", "/exchange", "/amq/queue"));
      relay.setRelayHost(address.split(":")[0]);
      relay.setRelayPort(Integer.parseInt(address.split(":")[1]));
      relay.setSystemHeartbeatSendInterval(1000);
      relay.setSystemHeartbeatReceiveInterval(1000);
      relay.start();
      new UserDestinationMessageHandler(inbound, broker, new DefaultUserDestinationResolver(new Users())).start();
      template.setMessageConverter(new StringMessageConverter());
      for (int tries = 0; tries < 400 && !relay.isBrokerAvailable(); tries++) Thread.sleep(50);
    }

    /** Returns the command of the response. */
    String call(String session, StompCommand command, String destination, String body) throws Exception {
      var headers = StompHeaderAccessor.create(command);
      headers.setSessionId(session);
      if (command == StompCommand.CONNECT) headers.setAcceptVersion("1.1,1.2");
      else headers.setReceipt("receipt");
      if (destination != null) headers.setDestination(destination);
      if (command == StompCommand.SUBSCRIBE) headers.setSubscriptionId(destination);
      headers.setLeaveMutable(true);
      inbound.send(MessageBuilder.createMessage(body.getBytes(), headers.getMessageHeaders()));
      var response = framesOf(session).poll(10, TimeUnit.SECONDS);
      return response == null ? "none" : StompHeaderAccessor.wrap(response).getCommand().name();
    }

    String subscribe(String session, String destination) throws Exception {
      return call(session, StompCommand.SUBSCRIBE, destination, "");
    }
  }

  static BlockingQueue<Message<?>> framesOf(String session) {
    return frames.computeIfAbsent(session, key -> new LinkedBlockingQueue<>());
  }

  static String next(String session, long milliseconds) throws Exception {
    var frame = framesOf(session).poll(milliseconds, TimeUnit.MILLISECONDS);
    if (frame == null) return "none";
    var headers = StompHeaderAccessor.wrap(frame);
    var original = headers.getFirstNativeHeader(SimpMessageHeaderAccessor.ORIGINAL_DESTINATION);
    return String.join(" ", new String((byte[]) frame.getPayload()), headers.getDestination(), original, String.valueOf(headers.getContentType()));
  }

  static void show(String step, Object... outcome) {
    System.out.println("[\"" + step + "\",\"" + Arrays.toString(outcome).replace(NAME, "N") + "\"]");
  }

  public static void main(String[] addresses) {
    try {
      run(new Application(addresses[0]), new Application(addresses[addresses.length - 2]));
      System.exit(0);
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  static void run(Application one, Application two) throws Exception {
    String ann = NAME + "ann", bob = NAME + "bob", replies = "/exchange/amq.direct/replies";
    show("connect", one.relay.isBrokerAvailable(), one.call(ann, StompCommand.CONNECT, null, ""), two.call(bob, StompCommand.CONNECT, null, ""));

    show("subscribe to a user destination", one.subscribe(ann, "/user" + replies), two.subscribe(bob, "/user" + replies));
    two.template.convertAndSendToUser(ann, replies, "for Ann");
    show("send to one user", next(ann, 10_000), next(bob, 500));

    one.subscribe(ann, "/exchange/amq.topic/" + NAME + ".*");
    two.subscribe(bob, "/topic/" + NAME + ".news");
    one.template.convertAndSend("/exchange/amq.topic/" + NAME + ".news", "for all");
    show("broadcast", next(ann, 10_000), next(bob, 10_000));

    one.call(ann, StompCommand.SEND, "/queue/" + NAME, "first");
    var subscribed = new TreeSet<String>(List.of(two.subscribe(bob, "/amq/queue/" + NAME)));
    subscribed.add(StompHeaderAccessor.wrap(framesOf(bob).poll(10, TimeUnit.SECONDS)).getCommand().name());
    one.template.convertAndSend("/amq/queue/" + NAME, "second");
    show("an existing queue", subscribed, next(bob, 10_000));

    show("disconnect", one.call(ann, StompCommand.DISCONNECT, null, ""));
    two.template.convertAndSendToUser(ann, replies, "too late");
    Thread.sleep(4000);
    two.template.convertAndSendToUser(bob, replies, "for Bob");
    show("the system session survives a user who has left, and a pause", two.relay.isBrokerAvailable(), next(bob, 10_000));
    show("a missing exchange", two.subscribe(bob, "/exchange/" + NAME + "/key"));
  }
}
