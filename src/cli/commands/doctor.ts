/** `flotilla doctor`: collects each node's own checks and adds those that need a view from outside. */
import { formatAddress } from '../../client/index.ts';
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
import { asTyped, counted, table } from '../output.ts';

export interface DoctorOptions extends StuckLimits {
  readonly strict?: boolean;
}

async function checkKafkaAddresses(context: CliContext): Promise<readonly Finding[]> {
  const { kafka } = context.access;
  const metadata = await attempt(context, kafka.refresh([]));
  if (metadata instanceof CliError)
    return [
      finding(
        'addresses',
        'error',
        `cannot list the brokers: ${metadata.message}`,
        'check --bootstrap, and start a majority of the voters',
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

async function checkNode(context: CliContext, { node, admin }: BrokerStatus): Promise<readonly Finding[]> {
  const report = await attempt(
    context,
    context.access.get(admin, '/v1/doctor') as Promise<{
      readonly node: number;
      readonly findings: readonly Finding[];
    }>,
  );
  const problem = (severity: Finding['severity'], reason: string, fix: string): readonly Finding[] => [
    { ...finding('addresses', severity, `node checks skipped: ${reason}`, fix), node },
  ];
  if (!(report instanceof CliError))
    return report.node === node
      ? report.findings
      : problem('error', `${admin} leads to node ${report.node}`, 'give each node its own advertised.host');
  if (report.exitCode === EXIT.data)
    return problem('warning', `${admin}/v1/doctor: ${report.message}`, 'upgrade the node');
  return problem('error', report.message, `start the node, or check your access to its admin address ${admin}`);
}

/** Empty if the node does not respond, which `checkNode` reports. */
async function clockOffset(context: CliContext, { node, admin }: BrokerStatus): Promise<readonly ClockOffset[]> {
  const sent = context.now();
  const clock = await attempt(context, context.access.get(admin, '/v1/clock') as Promise<{ readonly time: number }>);
  return clock instanceof CliError ? [] : [{ node, low: clock.time - context.now(), high: clock.time - sent }];
}

/** @param addresses settles once the client has asked for the brokers */
async function checkCluster(context: CliContext, addresses: Promise<unknown>): Promise<readonly Finding[]> {
  const status = await attempt(context, context.access.status());
  if (status instanceof CliError) {
    await addresses;
    // A denial, or no response at all, is an error of the command and not a finding.
    if (status.exitCode === EXIT.denied || context.access.kafka.metadata.brokers.size === 0) throw status;
    return [
      finding(
        'health',
        'error',
        `node checks skipped: ${status.message}`,
        'check your access to the advertised Kafka and admin addresses',
      ),
    ];
  }
  const [offsets, nodes] = await Promise.all([
    Promise.all(status.brokers.map((broker) => clockOffset(context, broker))),
    Promise.all(status.brokers.map((broker) => checkNode(context, broker))),
  ]);
  return [checkHealth(status), checkFeatureLevel(status), ...checkClocks(offsets.flat()), ...nodes.flat()];
}

/** Nodes with the same result share a row. */
function findingsTable(findings: readonly Finding[]): string {
  const merged = new Map<string, Finding & { readonly nodes: number[] }>();
  for (const each of findings) {
    const key = JSON.stringify({ ...each, node: null });
    const row = merged.get(key) ?? { ...each, nodes: [] };
    if (each.node !== null) row.nodes.push(each.node);
    merged.set(key, row);
  }
  const rows = [...merged.values()];
  const lines = rows.flatMap(({ severity, check, nodes, message, fix }) => [
    [severity, check, nodes, message],
    ...(fix === null ? [] : [['', '', '', `fix: ${asTyped(fix)}`]]),
  ]);
  const count = (severity: string): string => counted(rows.filter((row) => row.severity === severity).length, severity);
  return `${table(['result', 'check', 'nodes', 'details'], lines)}\n\n${count('error')}, ${count('warning')}`;
}

export async function doctor(context: CliContext, options: DoctorOptions): Promise<number> {
  const checking = { ...context, attempt: <T>(request: Promise<T>) => attempt(context, request) };
  const addresses = checkKafkaAddresses(context);
  // Together, so that a silent host is waited for once.
  const checks = await Promise.all([
    addresses,
    checkCluster(context, addresses),
    checkConsumers(checking, options),
    checkQueues(checking, options),
    checkImports(checking),
  ]);
  const findings = bySeverity(checks.flat());
  const result = findings.at(-1)?.severity ?? 'ok';
  await show(context, { value: { result, findings }, items: findings, table: () => findingsTable(findings) });
  return result === 'error' || (result === 'warning' && options.strict === true) ? EXIT.unhealthy : EXIT.ok;
}
