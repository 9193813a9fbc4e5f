import java.util.*;

/** Finds the cause of each difference between two outcomes in the history of the message that differs. Anything else is a failure. */
class Comparison {
  static final String ORDER = "order of returned messages";

  /** In the order of their first appearance. Empty if the outcomes are identical. */
  static Set<String> differences(Outcome activeMq, Outcome flotilla) {
    Set<String> found = new LinkedHashSet<>();
    for (int at = 0; at < Math.min(activeMq.deliveries().size(), flotilla.deliveries().size()); at++) {
      Outcome.Delivery theirs = activeMq.deliveries().get(at), ours = flotilla.deliveries().get(at);
      if (!theirs.where().equals(ours.where())) return Set.of("failed: other messages");
      if (theirs.n() != ours.n()) {
        boolean overtakes = theirs.position() > ours.position() && theirs.returns().stream().anyMatch(each -> !each.isDurable());
        if (!overtakes || theirs.where().startsWith(Sequence.LEFT)) return Set.of("failed: other messages");
        // From here on the application works on other messages, so only each server's model checks it.
        found.add(ORDER);
        return found;
      }
      if (theirs.count() == ours.count()) continue;
      String cause = causeOf(theirs, ours);
      if (cause == null) return Set.of("failed: another count");
      found.add("excused: " + cause);
    }
    if (activeMq.deliveries().size() != flotilla.deliveries().size()) return Set.of("failed: other messages");
    if (!activeMq.dead().equals(flotilla.dead())) return Set.of("failed: other dead letters");
    return found.isEmpty() && !activeMq.trace().equals(flotilla.trace()) ? Set.of("failed: another trace") : found;
  }

  /** Every return that moves the counts apart needs a cause, and together they must give the observed difference. Returns the last. */
  private static String causeOf(Outcome.Delivery theirs, Outcome.Delivery ours) {
    if (theirs.returns().size() != ours.returns().size()) return null;
    String cause = null;
    int gap = 0;
    for (int at = 0; at < ours.returns().size(); at++) {
      Outcome.Return their = theirs.returns().get(at), our = ours.returns().get(at);
      if (their.use() != our.use()) return null;
      int next = our.after() - their.after();
      if (next > Math.max(gap, 0)) cause = whyHigher(their, our);
      if (next < Math.min(gap, 0)) cause = whyLower(their, our);
      if (next != 0 && cause == null) return null;
      gap = next;
    }
    return gap == ours.count() - theirs.count() ? cause : null;
  }

  private static String whyHigher(Outcome.Return theirs, Outcome.Return ours) {
    if (ours.after() > ours.before() + 1) return null;
    if (ours.use() == Outcome.Use.PREFETCHED)
      return isHidden(ours) && ours.after() == 1 ? "Flotilla flags a prefetched message if the close names another consumer's later one" : null;
    if (theirs.isDurable() && theirs.hasTransacted() && theirs.use() == Outcome.Use.ROLLED_BACK && theirs.before() > 0)
      return "ActiveMQ resets a durable subscriber's count in a rollback";
    if (theirs.after() != theirs.before()) return null;
    return switch (theirs.ending()) {
      case NAMES_EARLIER -> "ActiveMQ misses a received message if the close names an earlier one, after a rollback";
      case NAMES_FINISHED -> "ActiveMQ misses a received message if the close names an acknowledged or poisoned one";
      case NAMES_OTHERS_EARLIER, NAMES_OTHERS_LATER -> "ActiveMQ misses a received message if the close names another consumer's";
      case NAMES_OVERTAKEN -> "ActiveMQ misses a durable subscriber's received message that overtook a transacted send";
      default -> null;
    };
  }

  private static String whyLower(Outcome.Return theirs, Outcome.Return ours) {
    if (theirs.after() != theirs.before() + 1 || ours.after() != ours.before()) return null;
    boolean isCrash = theirs.ending() == Outcome.Ending.CRASH;
    if (ours.use() == Outcome.Use.PREFETCHED) {
      if (isCrash) return ours.after() > 0 ? "ActiveMQ counts a prefetched message again in a crash" : null;
      if (theirs.ending() == Outcome.Ending.NAMES_OVERTAKING)
        return "ActiveMQ counts a durable subscriber's prefetched message that was overtaken before its commit";
      return theirs.isDurable() && theirs.ending() == Outcome.Ending.NAMES_OTHERS_LATER
          ? "ActiveMQ counts a durable subscriber's prefetched message if the close names another consumer's later one" : null;
    }
    if (ours.after() == 0) return null;
    if (ours.use() == Outcome.Use.RECEIVED && isCrash && !ours.wasOnlyFlagged()) return "Flotilla flags but does not count a receipt that a crash hides";
    if (ours.use() == Outcome.Use.RECEIVED && isHidden(ours)) return "Flotilla flags but does not count a receipt that the close hides";
    return ours.wasOnlyFlagged() ? "Flotilla's first counted delivery replaces an earlier flag" : null;
  }

  /** The client sends the same commands whether or not its application has received the message. */
  private static boolean isHidden(Outcome.Return each) {
    return each.ending() == Outcome.Ending.NAMES_OTHERS_LATER && !each.hasTransacted();
  }
}
