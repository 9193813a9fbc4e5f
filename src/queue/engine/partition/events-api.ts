/** The events of a led subscription as its users on the same node see them. Null: try again. `too-many`: no room for the listener. */
import type { EventCursor, EventPage } from '../../../message/index.ts';

export interface SubscriptionEvents {
  /** An empty page at the end of the committed log. */
  start(listener: string): Promise<EventPage | 'too-many' | null>;
  /** Does not wait. It tells the leader that the listener needs nothing before `cursor`. */
  read(listener: string, cursor: EventCursor, bytesMax: number): Promise<EventPage | 'too-many' | null>;
  /** Resolves once the record at `offset` is committed, after `waitMs`, or at the listener's next wait. */
  wait(listener: string, offset: number, waitMs: number): Promise<void>;
}
