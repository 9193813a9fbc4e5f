/** Prepares the server as rabbit-hole's CI does, runs the compiled specs that SPECS names, and prints the result of each. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { api, execute, management } from './calls.mjs';

const REPORT = 'dist/run/interop-rabbit-hole';
/** Shovels and federation, whose specs also make the server connect to other hosts. */
const LEFT_OUT = 'shovel|federation|/api/parameters/\\{component\\}|when there are runtime parameters';
const ALL = { configure: '.*', write: '.*', read: '.*' };

if (management.host !== '127.0.0.1:15672') throw new Error(`the specs use 127.0.0.1:15672, not ${management.host}`);
for (const [path, body] of [
  ['users/policymaker', { password: 'policymaker', tags: 'policymaker' }],
  ['permissions/%2F/policymaker', ALL],
  ['vhosts/rabbit%2Fhole', {}],
  ['cluster-name', { name: 'rabbitmq@localhost' }],
]) {
  const { status, body: error } = await api('PUT', path, body);
  if (status >= 300) throw new Error(`PUT ${JSON.stringify(path)}: ${status} ${JSON.stringify(error)}`);
}

mkdirSync('dist/run', { recursive: true });
process.env.GOMEGA_DEFAULT_EVENTUALLY_TIMEOUT = '5s';
const options = ['seed=1', 'no-color', `skip=${LEFT_OUT}`, `json-report=${REPORT}.json`];
const { stdout } = await execute(
  process.env.SPECS,
  options.map((option) => `-ginkgo.${option}`),
);
writeFileSync(`${REPORT}.log`, stdout);

const [{ SpecReports: specs }] = JSON.parse(readFileSync(`${REPORT}.json`, 'utf8'));
for (const { ContainerHierarchyTexts: containers, LeafNodeType: type, LeafNodeText: text, State: state } of specs)
  if (type === 'It') console.log(JSON.stringify([[...containers.slice(1), text].join(' > '), state]));
