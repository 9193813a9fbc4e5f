/** The command line of `flotilla chaos live --hosts`, read and checked before anything runs. */
import type { Replication } from '../../../src/cluster/metadata/index.ts';
import { parsed, readOutput, UsageError, whole } from '../../command/options.ts';
import { LASTING_FAULT_NAMES } from '../../lasting/faults.ts';
import type { LastingFaultName } from '../../lasting/faults.ts';

export const HOSTS_USAGE = `flotilla chaos live --hosts      apply lasting faults in network namespaces (Linux, root, iproute2, nftables)
  --faults a,b                   only these, each on a new cluster: ${LASTING_FAULT_NAMES.slice(0, 4).join(', ')},
                                 ${LASTING_FAULT_NAMES.slice(4, 8).join(', ')},
                                 ${LASTING_FAULT_NAMES.slice(8).join(', ')}
  --seed TEXT                    determines each fault's target and size (default 1)
  --nodes N                      cluster size, 3 to 7 (default 3)
  --workers N                    workers on each of these machines, 1 to 4 (default 1)
  --replication isr|quorum       mode of the topics and queues (default isr)
  --out DIR                      directory for the timelines, hosts-FAULT.html (default .)
  -o json                        print {"seed","passed","rounds"}`;

export interface HostsOptions {
  readonly faults: readonly LastingFaultName[];
  readonly seed: string;
  readonly nodes: number;
  readonly workers: number;
  readonly replication: Replication;
  readonly out: string;
  readonly json: boolean;
}

export function readHostsOptions(args: readonly string[]): HostsOptions {
  const values = parsed(args, {
    hosts: { type: 'boolean' },
    ...Object.fromEntries(
      ['faults', 'seed', 'nodes', 'workers', 'replication', 'out'].map((name) => [name, { type: 'string' as const }]),
    ),
    output: { type: 'string', short: 'o' },
  });
  const text = (name: string): string | undefined => values[name] as string | undefined;
  return {
    faults: text('faults')?.split(',').map(readFault) ?? LASTING_FAULT_NAMES,
    seed: text('seed') ?? '1',
    nodes: whole('--nodes', text('nodes'), 3, 7) ?? 3,
    workers: whole('--workers', text('workers'), 1, 4) ?? 1,
    replication: readReplication(text('replication')),
    out: text('out') ?? '.',
    json: readOutput(text('output')),
  };
}

function readReplication(mode = 'isr'): Replication {
  if (mode !== 'isr' && mode !== 'quorum') throw new UsageError(`unknown --replication ${mode}; use isr or quorum`);
  return mode;
}

function readFault(name: string, index: number, names: readonly string[]): LastingFaultName {
  const fault = LASTING_FAULT_NAMES.find((each) => each === name);
  if (fault === undefined) throw new UsageError(`unknown fault ${name}; use one of ${LASTING_FAULT_NAMES.join(', ')}`);
  if (names.indexOf(name) < index) throw new UsageError(`--faults names ${name} twice; repeat it with another --seed`);
  return fault;
}
