/** Results as text: tables, and the same value as json, yaml and jsonl. */
import { describe, expect, it } from 'vitest';
import { buildProgram } from '../../src/cli/program.ts';
import { bytesText, render, table } from '../../src/cli/output.ts';
import { wholeNumber } from '../../src/cli/option-values.ts';

const shown = { value: [{ a: 1 }, { a: 'x' }], items: [{ a: 1 }, { a: 'x' }], table: () => 'text' };

describe('output', () => {
  it('renders one value in each format', async () => {
    expect(await render(shown, 'table')).toBe('text\n');
    expect(await render(shown, 'json')).toBe('[{"a":1},{"a":"x"}]\n');
    expect(await render(shown, 'jsonl')).toBe('{"a":1}\n{"a":"x"}\n');
    expect(await render(shown, 'yaml')).toBe('- a: 1\n- a: x\n');
  });

  it('a result that is no list is one line of jsonl: what was done is no bad usage', async () => {
    expect(await render({ value: { created: true }, table: () => '' }, 'jsonl')).toBe('{"created":true}\n');
  });

  it('columns are as wide as their cells, numbers to the right, nothing is a dash', () => {
    expect(
      table(
        ['name', 'size'],
        [
          ['a', 5],
          ['long name', null],
          ['c', 1000],
        ],
      ),
    ).toBe(['NAME       SIZE', 'a             5', 'long name     -', 'c          1000'].join('\n'));
  });

  it('bytes are short', () => {
    expect([0, 1023, 1536, 11 * 1024, 3 * 1024 ** 3, null].map(bytesText)).toEqual([
      '0 B',
      '1023 B',
      '1.5 KiB',
      '11 KiB',
      '3.0 GiB',
      '-',
    ]);
  });
});

describe('the command line', () => {
  it('numbers out of range are bad usage that names the bounds', () => {
    expect(() => wholeNumber('--nodes', 1, 32)('0')).toThrow(
      expect.objectContaining({ exitCode: 64, message: '--nodes: "0" is not a whole number from 1 to 32' }),
    );
  });

  it('every command has a description, and those on a cluster take --bootstrap and -o', () => {
    const local = ['fault', 'cert', 'up', 'down', 'node', 'wire', 'log', 'chaos', 'profile', 'completion'];
    const program = buildProgram(() => undefined);
    const leaves = program.commands.flatMap((command) =>
      (command.commands.length === 0 || command.name() === 'node'
        ? [command]
        : command.commands.flatMap((each) => (each.commands.length === 0 ? [each] : each.commands))
      ).map((leaf) => ({
        group: command.name(),
        leaf,
      })),
    );
    for (const { group, leaf } of leaves) {
      const options = leaf.options.map(({ long }) => long);
      expect(leaf.description(), `${group} ${leaf.name()}`).not.toBe('');
      if (
        !local.includes(group) &&
        ![
          'config describe',
          'cluster recover',
          'cluster rescue',
          'cluster salvage',
          'backup list',
          'backup verify',
          'backup prune',
          'tier list',
        ].includes(`${group} ${leaf.name()}`)
      ) {
        expect(options, `${group} ${leaf.name()}`).toEqual(
          expect.arrayContaining(['--bootstrap', '--output', '--timeout']),
        );
      }
    }
    expect(leaves.length).toBeGreaterThan(20);
  });
});

it('a table may have more rows than a function can have arguments', () => {
  expect(
    table(
      ['n'],
      Array.from({ length: 200_000 }, () => ['x']),
    ).length,
  ).toBe(400_001);
});
