/** The calls that the libraries document, the scripts that make them, and the examples that run until a signal. */
import { readdirSync, readFileSync } from 'node:fs';

/** Paths are relative to the repository's root. */
export const SCRIPTS = 'test/e2e/library-calls/scripts';

export interface Example {
  readonly name: string;
  readonly code: string;
}

const read = (path: string): string => readFileSync(path, 'utf8');
const captures = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, each = '']) => each);

function filesIn(folder: string, pattern: RegExp): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => pattern.test(name)).map((name) => `${folder}/${name}`);
}

const PAGES = ['README.md', 'raft/README.md', 'src/client/README.md', ...filesIn('docs', /\.md$/)];

/** The first column of the tables of calls, between two headings. */
function tabled(page: string, from = '# ', to?: string): string[] {
  const text = read(page);
  const section = text.slice(text.indexOf(from), to === undefined ? undefined : text.indexOf(to));
  const calls = captures(section, /^\| (?:call|member) \|.*\n((?:\|.*\n)+)/gm)
    .flatMap((table) => captures(table, /^\| (.*?) \|/gm))
    .flatMap((cell) => captures(cell, /`(?:await )?(?:cluster\.)?(\w+)[^`]*`/g));
  if (calls.length === 0) throw new Error(`${page} has no table of calls after "${from}"`);
  return calls;
}

/** The functions that the manual's code imports from an entry point. */
function imported(entry: string): string[] {
  const pattern = new RegExp(`import \\{([^}]+)\\} from 'flotilla/${entry}'`, 'g');
  return PAGES.flatMap((page) => captures(read(page), pattern)).flatMap((names) => captures(names, /\b([a-z]\w*)/g));
}

/** By the start of the names of the scripts that must make them. The client's reference is its types. */
export function documentedCalls(): Record<string, readonly string[]> {
  const testing = 'docs/reference/testing.md';
  const methods = filesIn('src/client/api', /-types\.ts$/).flatMap((file) => captures(read(file), /^ {2}(\w+)[(<]/gm));
  return {
    client: [...imported('client'), ...methods],
    log: imported('log'),
    'log-member': tabled('docs/reference/log.md'),
    'log-remote': tabled('docs/log/remote.md'),
    raft: imported('raft'),
    testing: imported('testing'),
    'testing-virtual': tabled(testing, '## Simulated clusters', '## Real clusters'),
    'testing-real': tabled(testing, '## Real clusters', '### Starting nodes one by one'),
    'testing-manual': tabled(testing, '### Starting nodes one by one'),
  };
}

export function scripts(): Example[] {
  return readdirSync(SCRIPTS).map((name) => ({ name, code: read(`${SCRIPTS}/${name}`) }));
}

/** The files in `examples/` and the manual's blocks that handle a signal. */
export function signalExamples(): Example[] {
  const files = filesIn('examples', /\.m?js$/).map((name) => ({ name, code: read(name) }));
  const blocks = PAGES.flatMap((page) =>
    captures(read(page), /^```[jt]s\b.*\n([^]*?)^```$/gm).map((code, at) => ({ name: `${page}#${at + 1}`, code })),
  );
  return [...files, ...blocks].filter(({ code }) => /process\.on(ce)?\(/.test(code) && /'SIG(INT|TERM)'/.test(code));
}
