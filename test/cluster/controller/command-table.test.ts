/**
 * Pins what nodes of different releases must agree on: the bytes of each command, and what the gate accepts in each field.
 * A new command or field adds lines to `command-table.txt` (run with `-u`). A changed line can break a rolling upgrade.
 */
import { expect, it } from 'vitest';
import { invalidCommand } from '../../../src/cluster/controller/commands/command-gate.ts';
import { methodOf } from '../../../src/cluster/controller/commands/controller-codec.ts';
import { COMMANDS } from '../../../src/cluster/controller/commands/table.ts';
import { SAMPLES } from './command-samples.ts';

const PROBES = [undefined, null, true, 0, -1, 1.5, '', 'x', [], {}];
const commands = Object.entries(SAMPLES).flatMap(([kind, samples]) => samples.map((fields) => ({ kind, ...fields })));
const kindsOf = (isInternal) =>
  Object.keys(COMMANDS).filter((kind) => (COMMANDS[kind].sender === 'controller') === isInternal);

function pathsIn(value): string[][] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => [[key], ...pathsIn(inner).map((path) => [key, ...path])]);
}

function replaced(value, [key, ...rest]: string[], probe) {
  const copy = Array.isArray(value) ? [...value] : { ...value };
  copy[key] = rest.length === 0 ? probe : replaced(value[key], rest, probe);
  return copy;
}

/** The probes that the field accepts, and what is said about the others. */
function verdicts(command, path: string[]): string {
  const said = PROBES.map((probe) => invalidCommand(replaced(command, path, probe)));
  const accepted = PROBES.filter((_, at) => said[at] === null).map((probe) => JSON.stringify(probe) ?? 'absent');
  const name = `command.${path.join('.')}`.replaceAll(/\.(\d+)/g, '[$1]');
  const refusals = new Set(said.flatMap((each) => each?.replace(name, '').trim() ?? []));
  return `  ${name} (${accepted.join(' ')}) ${[...refusals].join('; ')}`.trimEnd();
}

function described(command): string[] {
  const { name, codec } = methodOf(command);
  const bytes = Buffer.from(codec.encodeRequest(command));
  if (name !== 'controller.command') return [`${name} ${bytes.toString('hex')}`];
  const json = bytes.indexOf('{"kind"');
  const fields = pathsIn(command).filter(([first]) => first !== 'kind');
  return [
    `${name} ${bytes.toString('hex', 0, json)} ${bytes.toString('utf8', json)}`,
    ...fields.map((path) => verdicts(command, path)),
  ];
}

it('has a sample of every command that a node may send', () => {
  expect(Object.keys(SAMPLES).sort()).toEqual(kindsOf(false).sort());
});

it('reads each sample back from its bytes', () => {
  for (const command of commands) {
    const { codec } = methodOf(command);
    expect(codec.decodeRequest(codec.encodeRequest(command))).toEqual(command);
  }
});

it('keeps the bytes of each command, and the verdicts on its fields', async () => {
  await expect(`${commands.flatMap(described).join('\n')}\n`).toMatchFileSnapshot('command-table.txt');
});

it("refuses the controller's own commands, and those with a message of their own, as JSON", () => {
  for (const kind of [...kindsOf(true), 'register-broker', 'broker-heartbeat', 'alter-partition'])
    expect(invalidCommand({ kind, ...SAMPLES[kind]?.[0] })).toMatch(/^command\.kind must be one of /);
});
