/** `flotilla doctor`: collects each node's own checks and adds those that need a view from outside. */
import { formatAddress } from '../../client/index.ts';
import { IF_MAJORITY_IS_LOST } from '../../cluster/metadata/index.ts';
import {
  bySeverity,
  checkClocks,
  checkConsumers,
  checkFeatureLevel,
  checkHealth,
  checkImports,
  checkQueues,
  finding,
} from '../../operations/index.ts';
import type { ClockOffset, StuckLimits } from '../../operations/index.ts';
import type { BrokerStatus, Finding } from '../../protocols/http/index.ts';
import { attempt } from '../attempt.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { forbiddenTopic } from '../placement/hidden.ts';
import { readPlacement } from '../placement/layout.ts';
import { diagnose, withoutMajority } from './doctor-causes.ts';
import type { Observation } from './doctor-causes.ts';
import { doctorText } from './doctor-text.ts';
import type { DoctorReport } from './doctor-text.ts';

export interface DoctorOptions extends StuckLimits {
  readonly strict?: boolean;
}

const isSilence = ({ exitCode }: CliError): boolean => exitCode === EXIT.unreachable || exitCode === EXIT.temporary;

async function checkKafkaAddresses(context: CliContext): Promise<readonly Finding[]> {
  const { kafka } = context.access;
  const metadata = await attempt(context, kafka.refresh([]));
  if (metadata instanceof CliError)
    return [
      finding(
        'addresses',
        'error',
        `cannot list the brokers: ${metadata.message}`,
        `check --bootstrap, and start a majority of the voters; ${IF_MAJORITY_IS_LOST}`,
      ),
    ];
  return Promise.all(
    [...metadata.brokers].map(async ([node, address]) => {
      const link = await attempt(context, kafka.link(node));
      if (!(link instanceof CliError))
        return { ...finding('addresses', 'ok', 'the advertised Kafka address is reachable'), node };
      const message = `cannot connect to the advertised address ${formatAddress(address)}: ${link.message}`;
      return {
        ...finding(
          'addresses',
          'error',
          message,
          'set advertised.host or advertised.listeners to an address that clients can reach, and open the port',
        ),
        node,
      };
    }),
  );
}

interface NodeCheck {
  readonly findings: readonly Finding[];
  /** Its admin port refused the connection or did not respond. */
  readonly isUnreachable: boolean;
}

async function checkNode(context: CliContext, { node, admin }: BrokerStatus): Promise<NodeCheck> {
  const report = await attempt(
    context,
    context.access.get(admin, '/v1/doctor') as Promise<{
      readonly node: number;
      readonly findings: readonly Finding[];
    }>,
  );
  const problem = (severity: Finding['severity'], reason: string, fix: string): NodeCheck => ({
    findings: [{ ...finding('addresses', severity, `node checks skipped: ${reason}`, fix), node }],
    isUnreachable: report instanceof CliError && isSilence(report),
  });
  if (!(report instanceof CliError))
    return report.node === node
      ? { findings: report.findings, isUnreachable: false }
      : problem('error', `${admin} leads to node ${report.node}`, 'give each node its own advertised.host');
  return problem('error', report.message, `start the node, or check your access to its admin address ${admin}`);
}

/** Empty if the node does not respond, which `checkNode` reports. */
async function clockOffset(context: CliContext, { node, admin }: BrokerStatus): Promise<readonly ClockOffset[]> {
  const sent = context.now();
  const clock = await attempt(context, context.access.get(admin, '/v1/clock') as Promise<{ readonly time: number }>);
  return clock instanceof CliError ? [] : [{ node, low: clock.time - context.now(), high: clock.time - sent }];
}

/** The checks of queues and restores see only the topics that the user may describe. */
export async function checkHiddenTopics(context: CliContext, topics: number): Promise<readonly Finding[]> {
  const find = async (): Promise<string | null> =>
    (await context.access.topicNames()).length >= topics
      ? null
      : forbiddenTopic(context, (await readPlacement(context.access)).unlisted);
  const topic = await attempt(context, find());
  // The other checks report a cluster that does not respond.
  if (typeof topic !== 'string') return [];
  const message = `topics and queues that ACLs hide from this user were not checked, such as ${topic}`;
  return [finding('queues', 'warning', message, 'use a user with describe on every topic')];
}

/** A timeout does not say by itself who was asked. */
function withAddresses({ access }: CliContext, failure: CliError): CliError {
  if (failure.exitCode !== EXIT.temporary) return failure;
  return new CliError(
    failure.exitCode,
    `no node responded at ${access.bootstrap.join(', ')}: ${failure.message}`,
    'check that the nodes are not frozen or overloaded, and that no firewall drops their packets; or raise --timeout. ' +
      `A secured node may not respond until a majority of the voters runs; ${IF_MAJORITY_IS_LOST}`,
    { cause: failure },
  );
}

/** @param addresses settles once the client has asked for the brokers */
async function checkCluster(
  context: CliContext,
  addresses: Promise<unknown>,
): Promise<{ readonly findings: readonly Finding[]; readonly observation: Observation | null }> {
  const status = await attempt(context, context.access.status());
  if (status instanceof CliError) {
    await addresses;
    // A denial, or no response at all, is an error of the command and not a finding.
    if (status.exitCode === EXIT.denied || context.access.kafka.metadata.brokers.size === 0)
      throw withAddresses(context, status);
    const fix = 'check your access to the advertised Kafka and admin addresses';
    return { findings: [finding('health', 'error', `node checks skipped: ${status.message}`, fix)], observation: null };
  }
  const [offsets, nodes, hidden] = await Promise.all([
    Promise.all(status.brokers.map((broker) => clockOffset(context, broker))),
    Promise.all(status.brokers.map((broker) => checkNode(context, broker))),
    checkHiddenTopics(context, status.topics),
  ]);
  const unreachable = status.brokers.filter((_, at) => nodes[at]?.isUnreachable).map(({ node }) => node);
  return {
    findings: [
      checkHealth(status),
      checkFeatureLevel(status),
      ...checkClocks(offsets.flat()),
      ...nodes.flatMap(({ findings }) => findings),
      ...hidden,
    ],
    observation: { status, unreachable, local: context.localProcesses?.(status.clusterId) ?? null },
  };
}

/** A cause is as severe as its worst consequence. It is no finding: scripts count those. */
function grouped(observation: Observation | null, found: readonly Finding[]): DoctorReport {
  const { causes, consequences, findings } = diagnose(observation, found);
  const severity = consequences.some((each) => each.severity === 'error') ? 'error' : 'warning';
  return {
    causes: causes.flatMap(({ nodes, message, fix }) =>
      nodes.map((node) => ({ ...finding('nodes', severity, message, fix), node })),
    ),
    // Its effect on the cluster comes first.
    consequences: consequences.toSorted(
      (left, right) => Number(right.check === 'health') - Number(left.check === 'health'),
    ),
    findings,
  };
}

export async function doctor(context: CliContext, options: DoctorOptions): Promise<number> {
  const checking = { ...context, attempt: <T>(request: Promise<T>) => attempt(context, request) };
  const addresses = checkKafkaAddresses(context);
  // Together, so that a silent host is waited for once.
  const [cluster, reached, ...checks] = await Promise.all([
    checkCluster(context, addresses),
    addresses,
    checkConsumers(checking, options),
    checkQueues(checking, options),
    checkImports(checking),
  ]);
  const found = bySeverity([...reached, ...cluster.findings, ...checks.flat()]);
  const missing = cluster.observation === null ? await context.access.majority.missing() : [];
  const report = grouped(cluster.observation, withoutMajority(missing, found));
  const { causes, consequences } = report;
  const cause = [...new Set(causes.map(({ message }) => message))].join('; ');
  const findings = report.findings.map((each) => (consequences.includes(each) ? { ...each, cause } : each));
  const result = findings.at(-1)?.severity ?? 'ok';
  await show(context, { value: { result, findings, causes }, items: findings, table: () => doctorText(report) });
  return result === 'error' || (result === 'warning' && options.strict === true) ? EXIT.unhealthy : EXIT.ok;
}
