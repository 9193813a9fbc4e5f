/** Runs the counter example of `flotilla/log` in three processes, in a folder where the package is installed. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

export type ModuleFormat = 'mjs' | 'cjs';

export interface ExampleRun {
  readonly submitted: number;
  readonly queried: number;
}

const program = (format: ModuleFormat): string => `async function main(id, voters) {
  const { openLog } = ${format === 'mjs' ? "await import('flotilla/log')" : "require('flotilla/log')"};
  const counter = await openLog({
    id,
    directory: './log-data/' + id,
    voters,
    machine: { initial: () => ({ total: 0 }), apply: (state, { add }) => (state.total += add) },
  });
  console.log('open');
  const submitted = await counter.submit({ add: 5 });
  const queried = await counter.query((state) => state.total);
  console.log(JSON.stringify({ submitted, queried }));
  process.stdin.resume().on('end', () => counter.close());
}
main(Number(process.argv[2]), process.argv.slice(3));
`;

/**
 * The processes start one after the other.
 * Each has to exit by itself after `close`. `whileOpen` runs when all have their results.
 */
export async function runExample(
  folder: string,
  format: ModuleFormat,
  ports: readonly number[],
  { whileOpen }: { readonly whileOpen: () => void },
): Promise<readonly ExampleRun[]> {
  const file = join(folder, `log-example.${format}`);
  writeFileSync(file, program(format));
  const voters = ports.map((port, index) => `${index + 1}@127.0.0.1:${port}`);
  const flags = format === 'cjs' ? ['--no-experimental-require-module'] : [];
  const start = (id: number) => {
    const child = spawn(process.execPath, [...flags, file, String(id), ...voters], {
      cwd: folder,
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const nextLine = async (): Promise<string> => {
      const line = await lines.next();
      if (line.done === true) throw new Error(`node ${id} of the example ended early`);
      return line.value;
    };
    return { child, nextLine, exited: once(child, 'exit') };
  };
  const nodes: ReturnType<typeof start>[] = [];
  try {
    for (let id = 1; id <= ports.length; id += 1) {
      const node = start(id);
      nodes.push(node);
      await node.nextLine();
    }
    const runs = await Promise.all(nodes.map(async ({ nextLine }) => JSON.parse(await nextLine()) as ExampleRun));
    whileOpen();
    for (const { child } of nodes) child.stdin.end();
    const codes = await Promise.all(nodes.map(async ({ exited }) => (await exited)[0] as unknown));
    if (codes.some((code) => code !== 0)) throw new Error(`the example exited with ${codes.join(', ')}`);
    return runs;
  } finally {
    for (const { child } of nodes) child.kill('SIGKILL');
  }
}
