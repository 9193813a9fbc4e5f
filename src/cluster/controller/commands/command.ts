/**
 * Everything that can be asked of the controller, and what it answers. These types derive from the entries in `table.ts`.
 *
 * ```
 *  broker ──BrokerCommand──▶ ┐
 *  client ──any node──AdminCommand──▶ controller: decide → log → apply ──▶ AnswerOf<command>
 *  timers ──InternalCommand─▶ ┘
 * ```
 *
 * Broker commands carry the sender's node and incarnation; an old life's commands are refused. Commands hold plain
 * JSON values only (no Map, no Uint8Array), and the answer's items stand in the order of the command's items.
 */
import type { NodeId } from '../../../../raft/index.ts';
import type { COMMANDS } from './table.ts';

type Entries = typeof COMMANDS;

/** The commands whose entries match `Filter`. */
type CommandsWith<Filter> = Parameters<Extract<Entries[keyof Entries], Filter>['decide']>[1];

export type BrokerCommand = CommandsWith<{ readonly sender: 'broker' }>;
export type AdminCommand = CommandsWith<{ readonly sender: 'admin' }>;
/** The controller's own: never comes from outside. */
export type InternalCommand = CommandsWith<{ readonly sender: 'controller' }>;
export type Command = BrokerCommand | AdminCommand | InternalCommand;

export type ProtobufCommand = CommandsWith<{ readonly fields: 'protobuf' }>;
/** Commands that travel as JSON. */
export type JsonCommand = Exclude<BrokerCommand | AdminCommand, ProtobufCommand>;
export type SecurityCommand = Extract<
  AdminCommand,
  { readonly kind: 'create-acls' | 'delete-acls' | 'alter-users' | 'alter-quotas' }
>;

/** What was decided; each command kind's answer. */
export type Answers = { readonly [Kind in keyof Entries]: ReturnType<Entries[Kind]['decide']>['answer'] };

export type AnswerOf<C extends Command> = Answers[C['kind']];

/** What comes back for a command: its answer, or why there is none. */
export type Outcome<C extends Command> =
  | { readonly kind: 'answer'; readonly answer: AnswerOf<C> }
  /** This node is not the controller, or not yet; `controller` as it knows it. Nothing was changed. */
  | { readonly kind: 'not-controller'; readonly controller: NodeId | null }
  /** Leadership was lost before the commit, or the connection broke: it may or may not have been carried out. */
  | { readonly kind: 'unknown'; readonly reason: string };
