/**
 * `npm run task -- growth [grow] [balance] [replace]`: changes the size of a cluster of real processes under load. Without a name,
 * it runs all three parts. `balance` takes `--megabytes`, `--seconds` and `--rate`, and `replace` takes `--kill`.
 *
 *   grow     one node grows to six, and loses the first three
 *   balance  1 GB spreads from three nodes to six
 *   replace  an operator replaces three nodes
 */
import { parseArgs } from 'node:util';
import { balance } from './balance.ts';
import { grow } from './grow.ts';
import { replace } from './replace.ts';

const PARTS = { grow, balance, replace };

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    megabytes: { type: 'string', default: '1000' },
    seconds: { type: 'string', default: '15' },
    rate: { type: 'string' },
    kill: { type: 'boolean' },
  },
});
const unknown = positionals.find((name) => !Object.hasOwn(PARTS, name));
if (unknown !== undefined) {
  console.error(`unknown part ${unknown}; use ${Object.keys(PARTS).join(', ')}`);
  process.exit(64);
}
for (const name of positionals.length > 0 ? positionals : Object.keys(PARTS)) {
  await PARTS[name](values);
  console.log(`${name}: passed`);
}
