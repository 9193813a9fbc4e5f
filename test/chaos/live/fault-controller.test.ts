/** The pure parts of the fault controller and of `chaos exec`: the loss check, validation and the schedule. */
import { describe, expect, it } from 'vitest';
import { Ledger } from '../../../chaos/live/controller/ledger.ts';
import { Parameters } from '../../../chaos/live/controller/parameters.ts';
import { readExecOptions } from '../../../chaos/live/exec/options.ts';
import { EXEC_FAULTS, faultSchedule } from '../../../chaos/live/exec/schedule.ts';

function reading(...sequences) {
  const ledger = new Ledger();
  for (const [offset, sequence] of sequences.entries()) ledger.read(0, offset, sequence);
  return ledger;
}

function acknowledged(ledger) {
  for (const sequence of [0, 1, 2]) ledger.acknowledge({ sequence, partition: 0, offset: sequence });
  return ledger;
}

describe('the ledger', () => {
  it('does not count a record as lost before the reader gets there', () => {
    expect(acknowledged(reading(0)).counts()).toEqual({ acknowledged: 3, readable: 1, lost: 0, duplicates: 0 });
  });

  it('finds a replaced record and a duplicate', () => {
    expect(acknowledged(reading(0, 0, 2)).counts()).toMatchObject({ readable: 2, lost: 1, duplicates: 1 });
  });

  it('finds a record that disappeared after it was read', () => {
    const ledger = acknowledged(reading(0, 1, 2));
    ledger.complete(reading(0, 1));
    expect(ledger.counts()).toMatchObject({ readable: 2, lost: 1 });
  });
});

describe('parameters', () => {
  const given = (body) => new Parameters(body, ['node', 'by'], [1, 2, 3]);

  it.each([
    [() => given([]), 'must be a JSON object'],
    [() => given({ nod: 1 }), 'unknown field "nod"; the fields are: node, by'],
    [() => given({}).nodes('node'), 'node is missing'],
    [() => given({ node: null }).nodes('node'), 'node is null'],
    [() => given({ node: [1, 4] }).nodes('node'), 'there is no node 4; the nodes are 1, 2, 3'],
    [() => given({ by: -1 }).duration('by', '1d'), 'by is -1'],
    [() => given({ by: '2d' }).duration('by', '1d'), 'from 0 to 1d'],
    [() => given({ by: 'soon' }).duration('by', '1d'), 'by is "soon"'],
  ])('name what is wrong: %#', (read, message) => expect(read).toThrow(message));
});

describe('chaos exec', () => {
  const first = (seed) => {
    const schedule = faultSchedule(seed, 3, EXEC_FAULTS);
    return Array.from({ length: 100 }, () => schedule.next().value);
  };

  it('draws the same schedule for a seed, with every kind of fault', () => {
    expect(first('1')).toEqual(first('1'));
    expect(first('1')).not.toEqual(first('2'));
    expect(new Set(first('1').map(({ action }) => action))).toEqual(new Set(EXEC_FAULTS));
  });

  it('keeps the schedule of a seed, and adds the queue faults only with --protocols', () => {
    const faultsOf = (...args) => readExecOptions([...args, '--', 'a']).faults;
    const [{ action, body, afterMs }] = faultSchedule('af', 3, faultsOf());
    expect({ action, body, afterMs }).toEqual({ action: 'slow', body: { node: 3, ms: 39 }, afterMs: 308 });
    expect(faultsOf('--protocols', 'amqp')).toEqual([...faultsOf(), 'drop-confirms', 'deliver-twice', 'expire-locks']);
  });

  it('leaves everything after -- to the command', () => {
    const options = readExecOptions(['--seed', '8F', '--topic', 'a:3', '--', 'npm', 'test', '--', '--seed', '2']);
    expect(options).toMatchObject({ seed: '8f', topics: [{ name: 'a', partitions: 3 }], html: 'exec-8f.html' });
    expect(options.command).toEqual(['npm', 'test', '--', '--seed', '2']);
    expect(() => readExecOptions(['npm', 'test'])).toThrow('expected a command after --');
    expect(() => readExecOptions(['--faults', 'kil', '--', 'a'])).toThrow('invalid fault kil; use one of kill');
  });
});
