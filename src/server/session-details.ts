/** What an operator sees of a connection to a virtual host: its channels and their consumers. All of it is plain JSON data. */

export type ShownFields = Readonly<Record<string, unknown>>;

export interface SessionDetails {
  /** With its version, such as `AMQP 0-9-1`. */
  readonly protocol: string;
  readonly vhost: string;
  /** The name that the client logged in with. */
  readonly user: string;
  readonly mechanism: string;
  readonly heartbeatSeconds: number;
  readonly frameBytesMax: number;
  readonly channelMax: number;
  readonly clientProperties: ShownFields;
  /** The node does not take its publishes now. */
  readonly isBlocked: boolean;
  readonly channels: readonly ChannelDetails[];
}

export interface ChannelDetails {
  readonly number: number;
  /** Of its next consumer. Null: unlimited. */
  readonly prefetch: number | null;
  readonly isConfirming: boolean;
  readonly isTransactional: boolean;
  readonly unacknowledged: number;
  readonly unconfirmed: number;
  readonly uncommitted: number;
  readonly uncommittedAcks: number;
  readonly consumers: readonly ConsumerDetails[];
}

export interface ConsumerDetails {
  readonly queue: string;
  /** The stored topic, or the routing table's key of a temporary queue. */
  readonly topic: string;
  readonly tag: string;
  /** Null: unlimited. */
  readonly prefetch: number | null;
  readonly requiresAck: boolean;
  readonly isExclusive: boolean;
  readonly arguments: ShownFields;
  /** Its own acknowledgement timeout. Null: the queue's applies. */
  readonly lockMs: number | null;
  /** Its names at the leaders of a replicated queue. */
  readonly holders: readonly string[];
}

const SHOWN_BYTES_MAX = 1024;

/** Keeps the fields that fit into 1 KiB, because they stay in memory for as long as their connection or consumer. */
export function shownFields(fields: ShownFields): ShownFields {
  let left = SHOWN_BYTES_MAX;
  const kept = Object.entries(fields).filter((field) => {
    const { length } = JSON.stringify(field);
    if (length > left) return false;
    left -= length;
    return true;
  });
  return Object.fromEntries(kept);
}
