/** Finds the cause behind several findings of `doctor`: nodes that are down, frozen or cut off. */
import { nodesText } from '../../cluster/health/index.ts';
import { IF_MAJORITY_IS_LOST, ifGoneForGood } from '../../cluster/metadata/index.ts';
import type { ClusterStatusView, Finding } from '../../protocols/http/index.ts';
import type { LocalProcesses } from '../context.ts';

export interface Cause {
  readonly nodes: readonly number[];
  readonly message: string;
  readonly fix: string;
}

export interface Diagnosis {
  readonly causes: readonly Cause[];
  /** The findings that the causes explain. */
  readonly consequences: readonly Finding[];
  /** All of them. One about the address of a missing node has the fix of its cause. */
  readonly findings: readonly Finding[];
}

export interface Observation {
  readonly status: Pick<ClusterStatusView, 'node' | 'controller' | 'brokers' | 'voterContact'>;
  /** Nodes whose admin port refused the connection or did not respond. */
  readonly unreachable: readonly number[];
  /** Null unless `flotilla up` started this cluster. */
  readonly local: LocalProcesses | null;
}

const nodesAre = (nodes: readonly number[]): string => `${nodesText(nodes)} ${nodes.length === 1 ? 'is' : 'are'}`;

function findCauses({ status, unreachable, local }: Observation): readonly Cause[] {
  const missing = status.voterContact?.missing ?? [];
  const all = status.brokers.map(({ node }) => node);
  const stopped = unreachable.filter((node) => local?.get(node) === null);
  // A node that the cluster still counts on is hidden only from this client, which is the matter of the `addresses` check.
  const gone = status.brokers
    .filter(({ node, fenced }) => unreachable.includes(node) && (fenced || missing.includes(node)))
    .filter(({ node }) => !stopped.includes(node));
  const frozen = gone.map(({ node }) => node).filter((node) => local?.has(node));
  const down = gone.filter(({ node }) => !frozen.includes(node));
  const downNodes = down.map(({ node }) => node);
  const cutOff = all.filter((node) => missing.includes(node) && !unreachable.includes(node));
  const otherwise = status.controller === null ? IF_MAJORITY_IS_LOST : ifGoneForGood(downNodes);
  return [
    {
      nodes: stopped,
      message: `${nodesAre(stopped)} not running`,
      fix: `run \`flotilla node start ${stopped.join(' ')}\`${status.controller === null ? `; ${IF_MAJORITY_IS_LOST}` : ''}`,
    },
    {
      nodes: frozen,
      message: `${nodesAre(frozen)} running but not responding (pid ${frozen.map((node) => local?.get(node)).join(', ')})`,
      fix: 'wait if the node is starting; otherwise resume its process, or kill it and run `flotilla node start ID`',
    },
    {
      nodes: downNodes,
      message: `${nodesAre(downNodes)} down: no response at ${down.map(({ admin }) => admin).join(', ')}`,
      fix: `start ${nodesText(downNodes)} with \`flotilla node --config FILE\`, or repair the machine or its network; ${otherwise}`,
    },
    {
      nodes: cutOff,
      message: `${nodesAre(cutOff)} running, but out of contact with node ${status.node}`,
      fix:
        local === null
          ? 'check the network between the peer ports, advertised.host, and the logs of these nodes'
          : 'end the faults with `flotilla fault heal`, or see the logs of these nodes',
    },
  ].filter(({ nodes }) => nodes.length > 0);
}

function followsFrom(nodes: readonly number[], { check, node, peer, message }: Finding): boolean {
  if (check === 'addresses') return node === null || nodes.includes(node);
  if (check === 'peers') return nodes.some((each) => each === node || each === peer);
  return check === 'health' || message.startsWith('cannot check ');
}

function withFixOf(causes: readonly Cause[], found: Finding): Finding {
  const { check, node } = found;
  const cause = check === 'addresses' && node !== null ? causes.find(({ nodes }) => nodes.includes(node)) : undefined;
  return cause === undefined ? found : { ...found, fix: cause.fix };
}

export function diagnose(observation: Observation | null, findings: readonly Finding[]): Diagnosis {
  const causes = observation === null ? [] : findCauses(observation);
  const nodes = causes.flatMap((cause) => cause.nodes);
  // The addresses of a node that responds are wrong for a reason of their own.
  const isOwnFault = ({ check, node }: Finding): boolean =>
    check === 'addresses' && node !== null && observation?.unreachable.includes(node) !== true;
  const explained = new Map(
    findings
      .filter((each) => causes.length > 0 && each.severity !== 'ok' && followsFrom(nodes, each) && !isOwnFault(each))
      .map((each) => [each, withFixOf(causes, each)]),
  );
  return {
    causes: explained.size === 0 ? [] : causes,
    consequences: [...explained.values()],
    findings: findings.map((each) => explained.get(each) ?? each),
  };
}

/** For when no status can be read, and only the Kafka port has said that a majority is `missing`. */
export function withoutMajority(missing: readonly number[], findings: readonly Finding[]): readonly Finding[] {
  if (missing.length === 0) return findings;
  const fix = `start or reconnect ${nodesText(missing)}; ${IF_MAJORITY_IS_LOST}`;
  const follows = ({ check, node, severity }: Finding): boolean =>
    severity === 'error' && (check === 'health' || (check === 'addresses' && node !== null && missing.includes(node)));
  return findings.map((each) => (follows(each) ? { ...each, fix } : each));
}
