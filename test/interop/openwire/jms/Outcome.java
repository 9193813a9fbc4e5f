import java.io.Serializable;
import java.util.List;

/** What one server did in one Sequence. */
record Outcome(List<String> trace, List<Delivery> deliveries, List<Integer> dead) implements Serializable {
  /**
   * A message's first receipt in a step. The client's own retries in that step follow from its count.
   * @param where the step, the session and the destination
   * @param position in the order of storing
   */
  record Delivery(String where, int n, int count, int position, List<Return> returns) implements Serializable {}

  /**
   * A consumer ended while it held the message. `before` and `after` are the broker's redelivery counts.
   * @param hasTransacted its session has sent or acknowledged in a transaction
   * @param wasOnlyFlagged `before` is 1 without a counted delivery
   */
  record Return(Ending ending, Use use, boolean isDurable, boolean hasTransacted, boolean wasOnlyFlagged, int before, int after)
      implements Serializable {}

  /**
   * A close names the last message that the application received: another consumer's, with a lower or higher broker sequence, or this
   * consumer's. `NAMES_OVERTAKING`: one that was sent after this message and committed before it. `NAMES_OVERTAKEN`: the reverse.
   */
  enum Ending {
    CRASH, NAMES_NONE, NAMES_OTHERS_EARLIER, NAMES_OTHERS_LATER,
    NAMES_OVERTAKING, NAMES_OVERTAKEN, NAMES_THIS_OR_LATER, NAMES_EARLIER, NAMES_FINISHED
  }

  enum Use { PREFETCHED, RECEIVED, ROLLED_BACK }
}
