/**
 * The methods by which nodes send commands to the controller (proto/controller.proto).
 *
 * What is frequent or large (heartbeats, ISR changes, registrations) is protobuf; the rest is JSON in one field.
 */
import { directoryId, incarnation, nodeId, offset, present, term } from '../../../../raft/index.ts';
import type { Member } from '../../../../raft/index.ts';
import { flotilla } from '../../../generated/controller.js';
import type { Endpoint } from '../../../platform/ports/index.ts';
import { readLevelRange } from '../../../platform/feature-level/index.ts';
import type { Method } from '../../../replication/rpc/index.ts';
import { invalidCommand } from './command-gate.ts';
import type { AdminCommand, AnswerOf, BrokerCommand, JsonCommand, Outcome, ProtobufCommand } from './command.ts';
import { KAFKA_ERROR_OF } from './refusal.ts';
import type { ItemResult, Refusal, RefusalReason } from './refusal.ts';
import {
  matchedTermOf,
  readListeners,
  readLoweredLimits,
  readReportedSettings,
  uncheckedFlag,
  writeLoweredLimits,
  writeReportedSettings,
} from '../../metadata/index.ts';
import type { AlterPartition } from '../elections/decide-partition.ts';
import type { BrokerHeartbeat, RegisterBroker } from '../membership/broker-command.ts';
import type { BrokerLife, IsrProposal } from './broker-reports.ts';

const wire = flotilla.controller;

/** Commands that a node may send to the controller. */
export type RemoteCommand = BrokerCommand | AdminCommand;

function method<C extends RemoteCommand>(
  name: string,
  encodeRequest: (command: C) => Uint8Array,
  decodeRequest: (bytes: Uint8Array) => C,
): Method<RemoteCommand, Outcome<RemoteCommand>> {
  const codec = { encodeRequest, decodeRequest, encodeResponse: encodeReply, decodeResponse: decodeReply };
  return { name: `controller.${name}`, timeoutMs: 5000, codec };
}

const JSON_METHOD = method(
  'command',
  (command) => wire.Command.encode({ json: JSON.stringify(command) }).finish(),
  (bytes) => readJsonCommand(wire.Command.decode(bytes).json),
);

const PROTOBUF_METHODS = new Map(
  Object.entries({
    'register-broker': method('register', encodeRegister, (bytes) => readRegister(wire.Register.decode(bytes))),
    'broker-heartbeat': method('heartbeat', encodeHeartbeat, (bytes) => readHeartbeat(wire.Heartbeat.decode(bytes))),
    'alter-partition': method('alter-partition', encodeAlterPartition, (bytes) =>
      readAlterPartition(wire.AlterPartition.decode(bytes)),
    ),
  } satisfies Record<ProtobufCommand['kind'], typeof JSON_METHOD>),
);

export const CONTROLLER_METHODS = [JSON_METHOD, ...PROTOBUF_METHODS.values()];

export function methodOf<C extends RemoteCommand>({ kind }: C): Method<C, Outcome<C>> {
  return (PROTOBUF_METHODS.get(kind) ?? JSON_METHOD) as Method<C, Outcome<C>>;
}

function encodeHeartbeat(command: BrokerHeartbeat): Uint8Array {
  const settings = command.settings === undefined ? null : writeReportedSettings(command.settings);
  return wire.Heartbeat.encode({
    ...command,
    settings,
    loweredLimits: writeLoweredLimits(command.loweredLimits),
  }).finish();
}

function encodeAlterPartition(command: AlterPartition): Uint8Array {
  const proposals = command.proposals.map((each) => ({
    ...each,
    isr: [...each.isr],
    expelled: [...each.expelled],
  }));
  return wire.AlterPartition.encode({ ...command, proposals }).finish();
}

function encodeRegister(command: RegisterBroker): Uint8Array {
  const { kafka, peer, admin, rack, knownIncarnations, found } = command;
  return wire.Register.encode({
    ...command,
    ...command.levels,
    kafka: { ...kafka },
    listeners: [...(command.listeners ?? [])],
    peer: { ...peer },
    admin: { ...admin },
    hasRack: rack !== null,
    rack,
    ...(command.machine !== undefined && { hasMachine: true }),
    settings: command.settings === undefined ? null : writeReportedSettings(command.settings),
    knownIncarnations: [...knownIncarnations],
    found: [...found],
  }).finish();
}

function readEndpoint(message: flotilla.controller.Endpoint.$Properties | null | undefined): Endpoint {
  const endpoint = present(message, 'an endpoint');
  return { host: endpoint.host ?? '', port: endpoint.port ?? 0 };
}

function readLife(message: { readonly node?: number | null; readonly incarnation?: string | null }): BrokerLife {
  return { node: nodeId(message.node ?? 0), incarnation: incarnation(message.incarnation ?? '') };
}

function readRegister(message: flotilla.controller.Register.$Properties): RegisterBroker {
  return {
    kind: 'register-broker',
    ...readLife(message),
    directory: directoryId(message.directory ?? ''),
    kafka: readEndpoint(message.kafka),
    ...readListeners(message.listeners),
    peer: readEndpoint(message.peer),
    admin: readEndpoint(message.admin),
    rack: message.hasRack === true ? (message.rack ?? '') : null,
    ...(message.hasMachine === true && { machine: nodeId(message.machine ?? 0) }),
    ...(message.settings && { settings: readReportedSettings(message.settings) }),
    levels: readLevelRange(message),
    knownIncarnations: (message.knownIncarnations ?? []).map((each) => incarnation(each)),
    found: (message.found ?? []).map((each) => ({
      topicId: each.topicId ?? '',
      partition: each.partition ?? 0,
      lastTerm: term(each.lastTerm ?? 0),
      end: offset(each.end ?? 0),
      lossy: each.lossy ?? false,
      failed: each.failed ?? false,
      ...(each.rebuilding === true && { rebuilding: true as const }),
      ...matchedTermOf(each),
    })),
  };
}

function readHeartbeat(message: flotilla.controller.Heartbeat.$Properties): BrokerHeartbeat {
  return {
    kind: 'broker-heartbeat',
    ...readLife(message),
    appliedEnd: offset(message.appliedEnd ?? 0),
    wantsUnfence: message.wantsUnfence ?? false,
    wantsShutdown: message.wantsShutdown ?? false,
    ...(message.lowOnSpace === true && { lowOnSpace: true }),
    ...(message.diskFull === true && { diskFull: true }),
    ...(message.diskAtFloor === true && { diskAtFloor: true }),
    ...uncheckedFlag(message),
    ...(message.settings && { settings: readReportedSettings(message.settings) }),
    ...(message.stateBytes ? { stateBytes: message.stateBytes } : {}),
    ...readLoweredLimits(message.loweredLimits),
  };
}

function readAlterPartition(message: flotilla.controller.AlterPartition.$Properties): AlterPartition {
  return {
    kind: 'alter-partition',
    ...readLife(message),
    proposals: (message.proposals ?? []).map((each): IsrProposal => ({
      topicId: each.topicId ?? '',
      partition: each.partition ?? 0,
      leaderTerm: term(each.leaderTerm ?? 0),
      version: each.version ?? 0,
      isr: (each.isr ?? []).map((member) => readMember(member)),
      expelled: (each.expelled ?? []).map((node) => nodeId(node)),
    })),
  };
}

function readMember(message: flotilla.controller.Member.$Properties): Member {
  const life = message.incarnation ?? '';
  return { node: nodeId(message.node ?? 0), incarnation: life === '' ? null : incarnation(life) };
}

function readJsonCommand(json: string): JsonCommand {
  const value: unknown = JSON.parse(json);
  const invalid = invalidCommand(value);
  if (invalid !== null) throw new Error(invalid);
  // The gate has checked every field.
  return value as JsonCommand;
}

function encodeReply(outcome: Outcome<RemoteCommand>, command: RemoteCommand): Uint8Array {
  if (outcome.kind === 'unknown') return wire.Reply.encode({ unknown: outcome.reason }).finish();
  if (outcome.kind === 'not-controller') {
    const { controller } = outcome;
    return wire.Reply.encode({ notController: { known: controller !== null, controller } }).finish();
  }
  return wire.Reply.encode(replyMessage(command, outcome.answer)).finish();
}

type ReplyMessage = flotilla.controller.Reply.$Properties;

function replyMessage(command: RemoteCommand, answer: AnswerOf<RemoteCommand>): ReplyMessage {
  // The answer belongs to the command: `Outcome<C>` tied them where both came in.
  if (command.kind === 'register-broker')
    return { register: { refusal: refusalOf(answer as AnswerOf<RegisterBroker>) } };
  if (command.kind === 'broker-heartbeat') {
    const result = answer as AnswerOf<BrokerHeartbeat>;
    if (result.kind !== 'done') return { heartbeat: { refusal: result.refusal } };
    return {
      heartbeat: {
        ...result.value,
        lowOnSpace: [...(result.value.lowOnSpace ?? [])],
        diskFull: [...(result.value.diskFull ?? [])],
        diskAtFloor: [...(result.value.diskAtFloor ?? [])],
      },
    };
  }
  if (command.kind === 'alter-partition') {
    const results = answer as AnswerOf<AlterPartition>;
    const answers = results.map((each) => (each.kind === 'done' ? { ...each.value } : { refusal: each.refusal }));
    return { alterPartition: { answers } };
  }
  return { command: { json: JSON.stringify(answer) } };
}

function refusalOf(result: ItemResult<unknown>): Refusal | null {
  return result.kind === 'refused' ? result.refusal : null;
}

function decodeReply(bytes: Uint8Array, command: RemoteCommand): Outcome<RemoteCommand> {
  const reply: ReplyMessage = wire.Reply.decode(bytes);
  if (reply.notController) {
    const { known, controller } = reply.notController;
    return { kind: 'not-controller', controller: known === true ? nodeId(controller ?? 0) : null };
  }
  const answer = readAnswer(command, reply);
  if (answer !== null) return { kind: 'answer', answer };
  return { kind: 'unknown', reason: reply.unknown ?? 'no response from the controller' };
}

/** Null: the reply holds no answer of the command's kind. */
function readAnswer(command: RemoteCommand, reply: ReplyMessage): AnswerOf<RemoteCommand> | null {
  if (command.kind === 'register-broker') return reply.register ? readResult(reply.register.refusal, null) : null;
  if (command.kind === 'broker-heartbeat') {
    const { heartbeat } = reply;
    if (!heartbeat) return null;
    return readResult(heartbeat.refusal, {
      fenced: heartbeat.fenced ?? false,
      mayStop: heartbeat.mayStop ?? false,
      ...(heartbeat.metadataEnd ? { metadataEnd: heartbeat.metadataEnd } : {}),
      ...(heartbeat.demoted === true && { demoted: true }),
      ...(heartbeat.lowOnSpace?.length ? { lowOnSpace: heartbeat.lowOnSpace.map(nodeId) } : {}),
      ...(heartbeat.diskFull?.length ? { diskFull: heartbeat.diskFull.map(nodeId) } : {}),
      ...(heartbeat.diskAtFloor?.length ? { diskAtFloor: heartbeat.diskAtFloor.map(nodeId) } : {}),
    });
  }
  if (command.kind === 'alter-partition') {
    const answers = reply.alterPartition?.answers ?? [];
    if (answers.length !== command.proposals.length) return null;
    return answers.map((each) => readResult(each.refusal, { version: each.version ?? 0 }));
  }
  // From a node of the same cluster that passed the handshake; its answer is trusted as its records are.
  return reply.command ? (JSON.parse(reply.command.json ?? 'null') as AnswerOf<JsonCommand>) : null;
}

function readResult<Value>(
  message: flotilla.controller.Refusal.$Properties | null | undefined,
  value: Value,
): ItemResult<Value> {
  if (!message) return { kind: 'done', value };
  const reason = message.reason ?? '';
  const refusal: Refusal = {
    reason: isReason(reason) ? reason : 'invalid-request',
    message: message.message ?? reason,
  };
  return { kind: 'refused', refusal };
}

function isReason(text: string): text is RefusalReason {
  return Object.hasOwn(KAFKA_ERROR_OF, text);
}
