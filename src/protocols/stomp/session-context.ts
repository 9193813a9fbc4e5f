/** What the parts of a STOMP connection share once its client has logged in. */
import type { Session } from '../../queue/routing/index.ts';
import type { ClientConnection, MemoryCharge } from '../../server/index.ts';
import type { ServerFrame, Version } from './frame.ts';
import type { QueueCreation } from './queue-creation.ts';
import type { ServerState } from './server-state.ts';

export interface ClientContext extends ServerState {
  readonly connection: ClientConnection;
  readonly version: Version;
  /** `onSent` follows once the socket has taken the frames. */
  readonly deliver: (frames: readonly ServerFrame[], onSent: (() => void) | null) => void;
}

export interface SessionContext extends ClientContext {
  readonly session: Session;
  readonly creation: QueueCreation;
  readonly memory: MemoryCharge;
  readonly vhost: string;
  readonly clientId: string | null;
}
