/** What a node does in each state. Protocols only translate its refusals. Partition leaders serve records in every state. */
import type { NodeState } from './node-state.ts';

export interface Admission {
  /** Completes "this node …". */
  readonly description: string;
  /**
   * `refuse`: queue requests get a retriable error, because the node may not know the leaders.
   * `disconnect`: the queue protocols' connections are closed too. Their clients try another node only then.
   */
  readonly queueClients: 'serve' | 'refuse' | 'disconnect';
  /** False: its metadata counts as stale, even if a heartbeat has confirmed it. */
  readonly trustsMetadata: boolean;
  /** `without-majority`: only for `/readyz?exclude=majority`. */
  readonly readiness: 'ready' | 'without-majority' | 'impaired' | 'not-ready';
  /** Kafka's Metadata names it, if its image does. A full disk can freeze the image. */
  readonly advertisesSelf: boolean;
  /** No other node can have taken over its leaderships and coordinators, or be about to. */
  readonly isAuthoritative: boolean;
  /** It transfers the leadership of the groups that vote. */
  readonly handsOver: boolean;
}

const SERVING: Admission = {
  description: 'is serving',
  queueClients: 'serve',
  trustsMetadata: true,
  readiness: 'ready',
  advertisesSelf: true,
  isAuthoritative: true,
  handsOver: false,
};
const UNSURE: Admission = { ...SERVING, isAuthoritative: false };
const SIDELINED: Admission = {
  ...UNSURE,
  queueClients: 'disconnect',
  trustsMetadata: false,
  readiness: 'impaired',
  handsOver: true,
};

export const ADMISSION: Readonly<Record<NodeState, Admission>> = {
  fenced: { ...SIDELINED, description: 'is fenced or cut off from the controller', advertisesSelf: false },
  demoted: { ...SIDELINED, description: 'is demoted' },
  'catching-up': {
    ...UNSURE,
    description: 'has not loaded the current metadata since its start',
    queueClients: 'refuse',
    trustsMetadata: false,
    readiness: 'not-ready',
  },
  leaving: { ...UNSURE, description: 'is shutting down', readiness: 'not-ready' },
  starting: { ...UNSURE, description: 'is starting', readiness: 'not-ready' },
  isolated: {
    ...UNSURE,
    description: 'reaches no majority of the voters',
    trustsMetadata: false,
    readiness: 'without-majority',
  },
  'no-session': { ...UNSURE, description: 'has no session with a controller', trustsMetadata: false },
  serving: SERVING,
};
