import java.util.concurrent.CompletableFuture;
import org.springframework.boot.CommandLineRunner;

/** What both applications share: the commands of `../../relay.ts`. */
abstract class Relay implements CommandLineRunner {
  abstract CompletableFuture<Boolean> send(String body);
  abstract void startListener();

  public void run(String... args) {
    IO.println("ready");
    for (String line; (line = IO.readln()) != null; ) {
      if (line.equals("consume")) {
        startListener();
        IO.println("ready");
        continue;
      }
      String body = line.substring("publish ".length());
      Thread.startVirtualThread(() -> CompletableFuture.completedFuture(body).thenCompose(this::send)
          .whenComplete((isAccepted, _) -> IO.println((Boolean.TRUE.equals(isAccepted) ? "confirmed " : "refused ") + body)));
    }
    Runtime.getRuntime().halt(0);
  }
}
