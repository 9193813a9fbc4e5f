/** The arguments and options of `flotilla log status`. The command itself is loaded when it runs. */
import { Command } from 'commander';
import type { LogStatusOptions } from './commands/log-status.ts';
import { duration } from './option-values.ts';
import { connectionOptions, examples, withOutput } from './program-shared.ts';

export function logStatusCommand(setExitCode: (code: number) => void): Command {
  const status = withOutput(new Command('status'))
    .description(
      'show the state of logs that applications have opened with flotilla/log; exits with 10 if one is not healthy',
    )
    .argument('<addresses...>', 'host:port or id@host:port of each node to ask')
    .option('--name <name>', 'show only the log with this name')
    .option(
      '--timeout <duration>',
      'time to wait for each node, in milliseconds or such as 5s',
      duration('--timeout', 'ms', 1, 3_600_000),
      3000,
    );
  for (const option of connectionOptions())
    if (/^--tls-(ca|cert|key)$/.test(option.long ?? '')) status.addOption(option);
  return examples(status, [
    'log status 127.0.0.1:7001 127.0.0.1:7002 127.0.0.1:7003',
    'log status 10.0.0.1:7001 --tls-ca ca.crt --tls-cert node.pem -o json',
  ]).action(async (addresses: readonly string[], options: LogStatusOptions) => {
    const { logStatus } = await import('./commands/log-status.ts');
    setExitCode(await logStatus(addresses, options, (text) => void process.stdout.write(text)));
  });
}
