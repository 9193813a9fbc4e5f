/** Logs why this replica won or lost the leadership of a group that elects by votes. */
import { hearsMajority, METADATA_GROUP } from '../../../raft/index.ts';
import type { CoreState, GroupId, Input, Millis, NodeId } from '../../../raft/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';

export class ElectionLog {
  readonly #group: GroupId;
  readonly #sink: LogSink;
  #led = false;
  #term = 0;
  #heardMajority = false;
  #lastLeader: NodeId | null = null;
  /** Why this replica would campaign now. */
  #trigger = 'startup';

  constructor(group: GroupId, sink: LogSink) {
    this.#group = group;
    this.#sink = sink;
  }

  get trigger(): string {
    return this.#trigger;
  }

  beforeStep(core: CoreState, input: Input, now: Millis): void {
    const { role } = core;
    this.#led = role.kind === 'leader';
    this.#term = core.term;
    if (input.kind === 'tick') this.#heardMajority = hearsMajority(core, now);
    if (role.kind === 'follower' && role.leader !== null) {
      this.#lastLeader = role.leader;
      this.#trigger = input.kind === 'suspect' ? 'node-down' : 'election-timeout';
    }
    if (input.kind === 'receive' && input.message.kind === 'timeout-now') this.#trigger = 'leadership-transfer';
  }

  afterStep({ role, term, config }: CoreState, input: Input): void {
    if (this.#led === (role.kind === 'leader')) return;
    const group = this.#group;
    const subject = group === METADATA_GROUP ? 'controller' : 'quorum leader';
    if (this.#led) {
      this.#trigger = this.#stepDownReason(input);
      this.#sink.log('info', `${subject} stepped down`, { group, term, reason: this.#trigger });
      return;
    }
    const from = this.#lastLeader ?? 'none';
    this.#lastLeader = config.self.node;
    this.#sink.log('info', `${subject} changed`, { group, term, reason: this.#trigger, from, to: config.self.node });
  }

  #stepDownReason(input: Input): string {
    if (input.kind === 'resign') return 'resigned';
    if (input.kind === 'tick') return this.#heardMajority ? 'disk-stalled' : 'majority-lost';
    return input.kind === 'receive' && input.message.term > this.#term ? 'higher-term' : 'voter-removed';
  }
}
