/** Calls a method on every registered node, this one included. */
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import { formatAddress } from '../../../platform/ports/index.ts';
import type { Method } from '../../../replication/rpc/index.ts';
import type { NodeServices } from '../../index.ts';

/** A fenced node that has been silent for this long is not asked. */
const SILENCE_MS = 900;

export interface Gathered<Report> {
  readonly reports: ReadonlyMap<number, Report>;
  /** Those that gave no response, for whatever reason, in ascending order. */
  readonly missingNodes: readonly number[];
}

export async function gather<Request, Report>(
  services: NodeServices,
  method: Method<Request, Report>,
  request: Request,
): Promise<Gathered<Report>> {
  const { rpc, transport, options } = services;
  const brokers = [...services.image().brokers.values()].sort((left, right) => left.node - right.node);
  const reports = new Map<number, Report>();
  const asked = brokers.map(async ({ node, fenced }) => {
    const silentMs = options.ports.clock.now() - (transport.status(node)?.lastFrameAt ?? -Infinity);
    if (fenced && node !== options.config.node && silentMs > SILENCE_MS + rpc.allowanceMs) return;
    const result = await rpc.call(node, method, request);
    if (result.kind === 'ok') reports.set(node, result.value);
  });
  await Promise.all(asked);
  return { reports, missingNodes: brokers.map(({ node }) => node).filter((node) => !reports.has(node)) };
}

export interface SilentNode {
  readonly node: number;
  readonly machine: number;
  /** Its admin address. */
  readonly silentAt: string;
}

/** Those of the missing nodes that the metadata still counts as serving. */
export function silentNodes({ brokers }: MetadataImage, missingNodes: readonly number[]): readonly SilentNode[] {
  return [...brokers.values()]
    .filter(({ node, fenced }) => !fenced && missingNodes.includes(node))
    .map(({ node, machine = node, admin }) => ({ node, machine, silentAt: formatAddress(admin) }))
    .sort((left, right) => left.node - right.node);
}
