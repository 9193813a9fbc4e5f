/** `flotilla cluster recover`: `cluster rescue` for one surviving machine, with flags and JSON output of its own. */
import { recoverSurvivor, recoveryReport } from '../../node/index.ts';
import { realPorts } from '../../node/real-ports.ts';
import { absolutePath } from '../../platform/runtime/index.ts';
import { CliError } from '../exit-code.ts';
import { asTyped, printableLines, render } from '../output.ts';
import type { Format } from '../output.ts';
import { planText } from './rescue-text.ts';
import { copyingOpener } from './store-copies.ts';

export interface RecoverOptions {
  readonly dataDir: string;
  readonly node: number;
  readonly survivors: readonly number[];
  readonly acceptLoss?: boolean;
  readonly output: Format;
}

/** Returns its failure: this runs in the tools bundle, whose `CliError` is another class than the program's. */
export async function clusterRecover(options: RecoverOptions): Promise<CliError | null> {
  const { dataDir, node, survivors, acceptLoss: apply = false, output } = options;
  const { ports } = realPorts({ level: 'warn', format: 'human' });
  const source = { ports, node, directory: absolutePath(dataDir), storeReader: copyingOpener(ports.keyValues) };
  const result = await recoverSurvivor(source, { survivors, apply });
  if ('kind' in result) return new CliError(result.exitCode, result.message, result.next);
  const table = (): string => asTyped(printableLines(planText(result, { planFile: undefined, upCommand: null })));
  process.stdout.write(await render({ value: recoveryReport(result), table }, output));
  return null;
}
