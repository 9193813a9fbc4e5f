/** The plan of a rescue, as `cluster rescue -o json` prints it, and the files that carry plans and reports between machines. */
import type { DirectoryId, NodeId, Voter } from '../../../raft/index.ts';
import { isJsonObject, readJson } from '../../../storage/index.ts';
import type { OffsetSpan, Replication, RescuedPartition } from '../../cluster/metadata/index.ts';
import type { Endpoint, Ports } from '../../platform/ports/index.ts';
import type { RescueReport } from './report.ts';

export interface RescuePlan {
  readonly kind: 'plan';
  readonly version: 1;
  /** A checksum of the rest. */
  readonly id: string;
  /** Counts the rescues of the cluster. */
  readonly number: number;
  readonly clusterId: string | null;
  readonly featureLevel: number;
  readonly metadata: PlannedMetadata;
  readonly survivors: readonly PlannedSurvivor[];
  readonly lostNodes: readonly NodeId[];
  /** The registered peer addresses. A machine's further workers name its first one. */
  readonly addresses: readonly ({ readonly node: NodeId; readonly machine?: NodeId } & Endpoint)[];
  /** Those that need a step, or may lose records. */
  readonly partitions: readonly PlannedPartition[];
  /** Logs whose partitions were created in the missing metadata. */
  readonly recreated: readonly (PlannedLog & { readonly replicas: readonly NodeId[]; readonly term: number })[];
  /** Logs that the metadata does not assign to their nodes. They go to the quarantine. */
  readonly setAside: readonly (PlannedLog & { readonly node: NodeId; readonly bytes: number })[];
  /** What no survivor can know. */
  readonly unknown: readonly string[];
  /** How many empty nodes must join before every partition accepts `acks=all`. */
  readonly nodesNeededForWrites: number;
}

export interface PlannedMetadata {
  /** The survivor with the newest metadata, and where that ends. */
  readonly node: NodeId;
  readonly end: number;
  readonly term: number;
  readonly missing: readonly OffsetSpan[];
  /** That node becomes the only voter, in `newTerm`. */
  readonly isForced: boolean;
  readonly newTerm: number;
}

export interface PlannedSurvivor {
  readonly node: NodeId;
  readonly directory: string;
  /** Why it is salvaged. Null: it is used as it is. */
  readonly damage: string | null;
  /** Null if it is salvaged. */
  readonly directoryId: DirectoryId | null;
  readonly digest: string;
  readonly metadataEnd: number;
  readonly neededBytes: number;
  readonly freeBytes: number;
}

interface PlannedLog {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
}

export interface PlannedPartition extends RescuedPartition {
  readonly replication: Replication;
  /** Some survivor knows that the records below it were deleted. */
  readonly logStart: number;
  /** False if no survivor has a record of it. `best` is then null, or a survivor that starts it empty. */
  readonly hasCopy: boolean;
  /** Of a quorum partition: `best` becomes its only voter. */
  readonly isForced: boolean;
  /** Salvaged copies that end at a hole which `best` cannot fill, or at 0 if they lack its oldest records. They copy the rest from it. */
  readonly truncated: readonly { readonly node: NodeId; readonly logEnd: number }[];
}

/** The directories that go on under their ids. */
export function keptDirectories({ survivors }: RescuePlan): readonly Voter[] {
  return survivors.flatMap(({ node, directoryId: directory }) => (directory === null ? [] : { node, directory }));
}

/** Survivors that were started without a majority, and so never joined. They replace lost nodes like any empty node. */
export function emptySurvivors({ survivors, addresses }: RescuePlan): readonly NodeId[] {
  return survivors.flatMap(({ node, damage, metadataEnd }) =>
    damage === null && metadataEnd === 0 && !addresses.some((each) => each.node === node) ? node : [],
  );
}

/** The `node.id` of each machine that has one of `nodes`. */
export function machinesOf({ addresses }: RescuePlan, nodes: readonly NodeId[]): readonly NodeId[] {
  return [...new Set(nodes.map((node) => addresses.find((each) => each.node === node)?.machine ?? node))];
}

type Hasher = Pick<Ports, 'crypto'>;

export function digestOf({ crypto }: Hasher, value: unknown): string {
  return crypto
    .hash('sha256', Buffer.from(JSON.stringify(value)))
    .subarray(0, 8)
    .toString('hex');
}

export function withId<Document extends object>(ports: Hasher, document: Document): Document & { readonly id: string } {
  return { id: digestOf(ports, document), ...document };
}

/** The document, or what is wrong with it. The checksum stands in for a check of each field. */
export function readDocument<Kind extends 'plan' | 'report'>(
  ports: Hasher,
  kind: Kind,
  bytes: Uint8Array,
): Extract<RescuePlan | RescueReport, { kind: Kind }> | string {
  const value = readJson(bytes);
  if (!isJsonObject(value) || value['kind'] !== kind) return `it is not a rescue ${kind}`;
  if (value['version'] !== 1) return 'another version of flotilla wrote it';
  const { id, ...rest } = value;
  if (id !== digestOf(ports, rest)) return 'it was changed or damaged after it was written';
  return value as unknown as Extract<RescuePlan | RescueReport, { kind: Kind }>;
}
