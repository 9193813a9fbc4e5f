/** The connection loops of producers and consumers. Each new connection goes to a random node. */
import type { ProtocolName } from '../../../src/config/index.ts';
import type { WireClient } from '../../wire/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import { untilClosed } from '../user.ts';
import type { User } from '../user.ts';
import { checkRefusal } from './checks.ts';
import type { SendPlan } from './sending.ts';

export type Connector<Client extends WireClient> = readonly [make: () => Client, protocol: ProtocolName | 'http'];

const RECONNECT_MS = 100;

/** When `work` returns, its connection is closed abruptly. If the broker closes it first, that needs a fault. */
export async function reconnecting<Client extends WireClient>(
  context: ScenarioContext,
  user: User,
  connector: Connector<Client>,
  work: (client: Client) => Promise<void>,
  goesOn: () => boolean = () => true,
): Promise<void> {
  while (goesOn()) {
    const client = await user.connect(...connector);
    const since = context.ledger.now();
    await untilClosed(work(client));
    if (client.closeReason !== null && client.closeReason !== 'local' && !client.expectsClose)
      checkRefusal(context, since, `the broker closed the connection of ${user.name}`);
    client.destroy();
    await user.pause(RECONNECT_MS);
  }
}

/** Runs rounds until the drain begins. Now and then it hangs up in the middle of one. */
export function sendInRounds<Client extends WireClient>(
  context: ScenarioContext,
  user: User,
  connector: Connector<Client>,
  { everyMs }: Pick<SendPlan, 'everyMs'>,
  round: (client: Client) => Promise<void>,
  greet: (client: Client) => Promise<unknown> = () => Promise.resolve(),
): Promise<void> {
  const work = async (client: Client): Promise<void> => {
    await greet(client);
    while (context.isBusy() && !client.closed && !client.expectsClose) {
      if (user.oneIn(15)) void user.pause(2).then(() => client.destroy());
      await round(client);
      await user.pause(everyMs);
    }
  };
  return reconnecting(context, user, connector, work, () => context.isBusy());
}
