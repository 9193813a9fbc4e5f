/** `--help` groups commands by task, and lists a command's own options first. */
import { expect, it } from 'vitest';
import { buildProgram } from '../../src/cli/program.ts';

const program = buildProgram(() => undefined);
const commandsIn = (text) => [...text.matchAll(/^ {2}([a-z]+)/gm)].map(([, name]) => name);

it('lists each command once, under its task', () => {
  const help = program.helpInformation();
  expect(commandsIn(help).slice(0, 3)).toEqual(['up', 'cluster', 'chaos']);
  expect(commandsIn(help)).toHaveLength(program.commands.length + 1);
  expect(commandsIn(help.split('Other commands:')[1])).toEqual(['profile', 'completion', 'help']);
});

it("lists a command's own options before the shared ones", () => {
  const topic = program.commands.find((each) => each.name() === 'topic');
  expect(topic.helpInformation()).toContain('\nCommands:');
  const create = topic.commands.find((each) => each.name() === 'create');
  expect(create.helpInformation()).toMatch(/--partitions.*--output.*Connection options:.*--bootstrap/s);
});
