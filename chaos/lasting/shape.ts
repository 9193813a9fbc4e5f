/** What a seed of the `lasting` profile draws. Plain JSON. */
import { present } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import { CLIENT_NAMES } from './clients.ts';
import type { ClientName } from './clients.ts';
import { SHARED_RACK, SIMULATED_FAULT_NAMES, SIMULATED_FAULTS } from './simulated-faults.ts';
import type { SimulatedFaultName } from './simulated-faults.ts';

export interface LastingShape {
  readonly profile: 'lasting';
  /** At least three. The first three vote. */
  readonly nodes: number;
  /** There are three racks, and the nodes that do not vote are in that of node 1. A fault of a rack fixes this and `nodes`. */
  readonly racks: boolean;
  /** One of these is applied. */
  readonly faults: readonly SimulatedFaultName[];
  /** Counted from the controller, which is 0. */
  readonly victim: number;
  /** The other end of a link, counted from the victim. */
  readonly peer: number;
  readonly clients: readonly ClientName[];
  /** Every node has the only replica of some partition, so none can be spared. */
  readonly soleReplicas: boolean;
  /** One more flow, whose topic is created and whose clients start, on the victim, when the cluster must have recovered. */
  readonly latecomer: ClientName | null;
  /** How long the clients are watched once they must be served again. */
  readonly milliseconds: number;
}

const CLIENTS_PER_SEED = 4;

function drawClients(random: Random): readonly ClientName[] {
  const left = [...CLIENT_NAMES];
  return Array.from({ length: CLIENTS_PER_SEED }, () => left.splice(random.below(left.length), 1)).flat();
}

export function drawLastingShape(random: Random, fixed: Partial<LastingShape> = {}): LastingShape {
  const { faults = SIMULATED_FAULT_NAMES, nodes = random.fork('nodes').below(5) === 0 ? 4 : 3 } = fixed;
  const fault = present(faults[random.fork('fault').below(faults.length)], 'a fault');
  return {
    profile: 'lasting',
    nodes,
    racks: random.fork('racks').below(3) === 0,
    victim: random.fork('victim').below(nodes),
    peer: 1 + random.fork('peer').below(nodes - 1),
    clients: drawClients(random.fork('clients')),
    soleReplicas: random.fork('sole replicas').below(3) === 0,
    latecomer: drawClients(random.fork('latecomer'))[0] ?? null,
    milliseconds: 12_000,
    ...fixed,
    ...('needsRacks' in SIMULATED_FAULTS[fault] && { racks: true, nodes: Math.max(...SHARED_RACK) }),
    faults: [fault],
  };
}

export function smallerLastingShapes({ clients }: LastingShape): ((shape: LastingShape) => Partial<LastingShape>)[] {
  return clients.map((name) => (shape) => ({ clients: shape.clients.filter((each) => each !== name) }));
}
