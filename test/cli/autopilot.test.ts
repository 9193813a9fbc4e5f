/** The commands of Autopilot against nodes of a release without it. */
import { expect, it } from 'vitest';
import { autopilot, maintenance, unpin } from '../../src/cli/commands/autopilot.ts';
import { CliError, EXIT } from '../../src/cli/exit-code.ts';

const UNKNOWN_CONFIG = "unknown broker config 'autopilot'; valid configs: log.retention.ms";

const contextOf = (refusal, configRefusal = refusal) => ({
  access: {
    api: () => Promise.reject(new CliError(EXIT.data, refusal)),
    admin: { alterConfigs: () => Promise.reject(new Error(configRefusal)) },
    requireTopic: () => Promise.resolve(),
  },
});

it.each([
  ['cluster autopilot', (context) => autopilot(context, undefined, false)],
  ['cluster autopilot repair', (context) => autopilot(context, 'repair', false)],
  ['node maintenance', (context) => maintenance(context, 1, { end: true })],
  ['partition unpin', (context) => unpin(context, 't', undefined)],
])('%s says that the nodes need an upgrade, and keeps other errors', async (_, command) => {
  await expect(command(contextOf('no such path', UNKNOWN_CONFIG))).rejects.toThrow('too old for Autopilot');
  await expect(command(contextOf('denied'))).rejects.toThrow('denied');
});

it('says so also if only the controller is old', async () => {
  await expect(autopilot(contextOf('denied', UNKNOWN_CONFIG), 'repair', false)).rejects.toThrow(
    'too old for Autopilot',
  );
});
