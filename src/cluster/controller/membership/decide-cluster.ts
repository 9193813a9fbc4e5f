/** What a new controller decides first: the founding of the cluster, and the record of its own election. */
import type { NodeId } from '../../../../raft/index.ts';
import { autopilotSet } from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord } from '../../metadata/index.ts';
import type { Decision, DecisionContext } from '../commands/decision.ts';
import type { InternalEntry } from '../commands/entry.ts';
import { randomId } from '../topics/decide-topic.ts';

export interface CreateCluster {
  readonly kind: 'create-cluster';
}

export const CREATE_CLUSTER: InternalEntry<CreateCluster> = {
  sender: 'controller',
  decide: (image, _command, context) => decideCreateCluster(image, context),
};

/** The first record of a cluster's life is its id. */
function decideCreateCluster(image: MetadataImage, context: DecisionContext): Decision<null> {
  if (image.clusterId !== null) return { records: [], answer: null };
  const clusterId = context.defaults.clusterId || randomId(context.random);
  const records: MetadataRecord[] = [{ kind: 'cluster-created', clusterId }];
  const level = context.versions.foundingLevel();
  if (level > image.featureLevel) records.push({ kind: 'feature-level-set', level });
  const { autopilot: initialMode = 'off' } = context.defaults;
  if (initialMode !== 'off') records.push(autopilotSet(image, { initialMode }));
  return { records, answer: null };
}

/** Changes nothing but the cluster's events. */
export interface RecordElection {
  readonly kind: 'record-election';
  readonly node: NodeId;
  readonly cause: string;
}

export const RECORD_ELECTION: InternalEntry<RecordElection> = {
  sender: 'controller',
  decide: () => ({ records: [], answer: null }),
};
