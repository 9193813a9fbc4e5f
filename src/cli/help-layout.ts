/** The layout of `--help`: commands by task, a command's own options before those that all share, and no line too wide. */
import { Option } from 'commander';
import type { Command, HelpConfiguration, OutputConfiguration } from 'commander';
import { connectionOptions } from './program-shared.ts';
import { terminalWidth, wrapLine, wrapProse } from './terminal-text.ts';

const TASKS: Readonly<Record<string, readonly string[]>> = {
  'Run and test a cluster:': ['up', 'cluster', 'chaos', 'down', 'node', 'fault', 'verify'],
  'Topics and consumer groups:': ['topic', 'produce', 'consume', 'group', 'partition', 'txn', 'schema'],
  'Queues and jobs:': ['queue', 'dlq', 'message', 'schedule'],
  'AMQP and STOMP routing:': ['exchange', 'binding', 'vhost', 'policy'],
  'Configure and secure:': ['config', 'user', 'acl', 'quota', 'cert'],
  'Back up and migrate:': ['backup', 'tier', 'mirror', 'definitions'],
  'Diagnose:': ['doctor', 'top', 'explain', 'connection', 'log', 'wire'],
};

function groupItems<Item extends Command | Option>(_all: Item[], visible: Item[]): Map<string, Item[]> {
  const without = (taken: readonly Item[]): Item[] => visible.filter((item) => !taken.includes(item));
  const named = (names: readonly string[]): Item[] =>
    names.flatMap((name) => visible.filter((item) => item.name() === name));
  const [first] = visible;
  if (first instanceof Option) {
    const connects = named(['bootstrap']).length > 0;
    const shared = connects ? named(['profile', ...connectionOptions().map((option) => option.name())]) : [];
    const last = named(['output', 'json', 'wide', 'help']);
    return new Map([
      ['Options:', [...without([...shared, ...last]), ...last]],
      ['Connection options:', shared],
    ]);
  }
  if (first?.parent?.parent !== null) return new Map([['Commands:', visible]]);
  const groups = new Map(Object.entries(TASKS).map(([heading, names]) => [heading, named(names)]));
  return groups.set('Other commands:', without([...groups.values()].flat()));
}

export const HELP_LAYOUT: HelpConfiguration = { groupItems, minWidthToWrap: 16 };

/** A word of a shell command, with the spaces before it. An option stays with its value. */
const SHELL_WORD = / *(?:--?[\w-]+ (?!-))?(?:'[^']*'|"[^"]*"|[^ ])+/g;
const CONTINUATION = ' \\\n      ';

/** Commander wraps only its own lists. A long example continues after a backslash, so that it can still be pasted. */
export function fitHelp(text: string, width: number | null): string {
  if (width === null) return text;
  return wrapProse(text, width).replaceAll(/^ {2}\$ .*/gm, (example) =>
    example.length <= width
      ? example
      : wrapLine(example, width - CONTINUATION.length + 1, SHELL_WORD).join(CONTINUATION),
  );
}

export const HELP_OUTPUT: OutputConfiguration = {
  writeOut: (text) => void process.stdout.write(fitHelp(text, terminalWidth())),
  writeErr: (text) => void process.stderr.write(fitHelp(text, terminalWidth(process.stderr))),
};
