/**
 * One run of the command line: parse, run the command, turn whatever failed into a message and an exit code.
 *
 * A stack trace is for bugs of ours, and only with FLOTILLA_DEBUG.
 */
import { CommanderError } from 'commander';
import { CliError, EXIT, fileRefusal } from './exit-code.ts';
import { resolveGuess } from './guesses.ts';
import { asTyped, printableLines } from './output.ts';
import { buildProgram, buildUpProgram } from './program.ts';
import { writeNote } from './terminal-text.ts';

/** Commander ends with 1 for all bad usage; help and version are no failure. */
function usageExit(error: CommanderError): number {
  return error.exitCode === 0 || error.code === 'commander.help' || error.code === 'commander.helpDisplayed'
    ? EXIT.ok
    : EXIT.usage;
}

function explain(error: CliError): void {
  writeNote(printableLines(asTyped(`flotilla: ${error.message}${error.next === '' ? '' : `\n${error.next}`}`)));
}

/** A closed pipe (head) is not a failure, a full disk is. `outputIsResult`: there is no point in continuing without a reader. */
function watchOutput(outputIsResult: boolean): void {
  process.stderr.on('error', () => undefined);
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE' && !outputIsResult) return;
    if (error.code === 'EPIPE') process.exit(EXIT.ok);
    explain(new CliError(EXIT.config, `cannot write to standard output: ${error.message}`));
    process.exit(EXIT.config);
  });
}

async function cliErrorFor(error: unknown): Promise<CliError | null> {
  if (error instanceof CliError) return error;
  if (!(error instanceof Error)) return null;
  if (error.name === 'BackupError' || error.name === 'StoreError')
    return (await import('./backup/exit-codes.ts')).backupFailure(error);
  if (error.name !== 'ClientError') return fileRefusal(error);
  const { ClientError } = await import('../client/index.ts');
  const { cliErrorOf } = await import('./exit-code.ts');
  return error instanceof ClientError ? cliErrorOf(error) : null;
}

/** Fails if there are none, so that the shell falls back to file names. */
async function printCompletions(words: readonly string[]): Promise<number> {
  const found = (await import('./commands/completion.ts')).complete(
    buildProgram(() => undefined),
    words,
  );
  process.stdout.write(found.map((word) => `${word}\n`).join(''));
  return found.length > 0 ? EXIT.ok : EXIT.data;
}

/** Runs one command line (without node and script); resolves to the exit code. */
export async function runCli(args: readonly string[]): Promise<number> {
  let exitCode: number = EXIT.ok;
  // Timers of the ports keep no process alive: a command that waits must not just end.
  const awake = setInterval(() => undefined, 1 << 30);
  watchOutput(args[0] !== 'produce' && !(args[0] === 'log' && (args[1] === 'append' || args[1] === 'serve')));
  try {
    // A program of its own, down to its help.
    if (args[0] === 'chaos') return await (await import('./commands/chaos.ts')).chaos(args.slice(1));
    if (args[0] === '__complete') return await printCompletions(args.slice(1));
    const program = (args[0] === 'up' ? buildUpProgram : buildProgram)((code) => {
      exitCode = code;
    });
    await program.parseAsync(resolveGuess(program, args), { from: 'user' });
    return exitCode;
  } catch (error) {
    if (error instanceof CommanderError) return usageExit(error);
    const known = await cliErrorFor(error);
    if (known !== null) {
      explain(known);
      return known.exitCode;
    }
    const detail = error instanceof Error ? error.message : String(error);
    const trace = process.env['FLOTILLA_DEBUG'] !== undefined && error instanceof Error ? `${error.stack ?? ''}\n` : '';
    process.stderr.write(
      `flotilla: internal error: ${detail}\n${trace}please report this bug; set FLOTILLA_DEBUG=1 to print a stack trace\n`,
    );
    return EXIT.software;
  } finally {
    clearInterval(awake);
  }
}
