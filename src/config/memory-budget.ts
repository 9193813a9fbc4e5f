/**
 * Divides one memory budget among a node's buffers. The shares add up to 11/16 of it, or 12/16 with a store; the rest
 * is for the runtime, metadata,
 * and freed buffers that the garbage collector has not reclaimed yet. A limit that the operator sets overrides its share.
 */
import type { Host } from '../platform/ports/index.ts';
import type { NodeConfig } from './node-config.ts';
import type { SettingKey } from './settings.ts';

const MIB = 1 << 20;
/** Every share is at its ceiling from here on. Assumed when the host reports no limit. */
const AMPLE_BYTES = 4096 * MIB;
/** The heap of a node without any state. */
const RUNTIME_BYTES = 32 * MIB;
/** Of the rest of the old space. Requests in progress and garbage need the remainder. */
const STATE_SHARE = 0.75;
/** A node always has room for a few topics, however small its heap. */
const STATE_BYTES_MIN = 8 * MIB;

/** All in bytes. */
export interface MemoryBudget {
  readonly total: number;
  readonly requests: number;
  readonly responses: number;
  /** State that only a client can end, such as the open transactions of AMQP and STOMP. */
  readonly sessions: number;
  /** Unconfirmed messages of the queue protocols. Reading pauses here, and they are refused at four times as much. */
  readonly publishes: number;
  readonly tail: number;
  /** Batches waiting for the disk before the node rejects more. */
  readonly writeBacklog: number;
  readonly compactionKeys: number;
  /** Downloads of tiered topics. 0 on a node without a store. */
  readonly tierCache: number;
  /** Half for their uploads, and half for the checks of uploads. */
  readonly tierTransfers: number;
  /** Growth of the heap between two full garbage collections. */
  readonly heapRoom: number;
}

export function memoryBudget(config: Pick<NodeConfig, 'settings' | 'store'>, host: Host): MemoryBudget {
  const configured = (key: SettingKey): number | null => {
    const setting = config.settings.find((each) => each.key === key);
    return setting === undefined || setting.place === 'default' || setting.value === null
      ? null
      : Number(setting.value);
  };
  const total = configured('memory.budget.bytes') ?? host.memoryLimitBytes?.() ?? AMPLE_BYTES;
  const share = (divisor: number, ceilingMib: number): number =>
    Math.min(Math.floor(total / divisor), ceilingMib * MIB);
  return {
    total,
    requests: configured('queued.max.request.bytes') ?? share(16, 128),
    responses: configured('queued.responses.max.bytes') ?? share(16, 256),
    sessions: share(8, 512),
    publishes: share(16, 32),
    tail: configured('tail.max.bytes') ?? share(16, 64),
    writeBacklog: share(8, 256),
    compactionKeys: share(16, 64),
    tierCache: config.store === undefined ? 0 : share(16, 64),
    tierTransfers: config.store === undefined ? 0 : share(16, 64),
    heapRoom: share(8, 128),
  };
}

/** Memory for the state that clients create; see docs/internals/state-memory.md. Undefined if the heap's size is unknown. */
export function stateBytes(config: Pick<NodeConfig, 'settings' | 'store'>, host: Host): number | undefined {
  const oldSpace = host.oldSpaceBytes?.();
  if (oldSpace === undefined) return undefined;
  const { total, ...shares } = memoryBudget(config, host);
  const buffers = Object.values(shares).reduce((sum, bytes) => sum + bytes, 0);
  // Buffers that the operator has sized may add up to more than the budget, since they are rarely all full.
  const unshared = Math.max(total - buffers, (total * 5) / 16 - shares.tierCache - shares.tierTransfers);
  return Math.floor(Math.max(STATE_BYTES_MIN, Math.min(unshared, (oldSpace - RUNTIME_BYTES) * STATE_SHARE)));
}
