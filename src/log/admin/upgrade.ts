/**
 * `upgrade`: raises the group's machine version with one entry, once every member supports it and a trial of `migrate` has passed.
 *
 * The entry is the trial's verdict, and a conditional append ties it to the state that was tried. Members hold their commands back
 * only so that the condition can be met. A failed trial leaves nothing in the log that older code could not read.
 */
import type { NodeId } from '../../../raft/index.ts';
import type { Group } from '../contract.ts';
import { LogError } from '../errors.ts';
import { encodeControl } from '../machine/index.ts';
import type { MachineRunner, Trial } from '../machine/index.ts';
import { checkInteger, invalid } from '../options.ts';
import { MACHINE } from '../protocol.ts';
import type { MachineReport } from '../protocol.ts';
import type { AdminCall } from './admin-call.ts';
import { splitProblem } from './health.ts';
import { currentVoters, membersOf, reachableNodes } from './members.ts';

interface Attempt {
  readonly group: Group;
  readonly call: AdminCall;
  readonly runner: MachineRunner<unknown>;
  readonly from: number;
  readonly to: number;
}

/** The entry would stop every replica that started at another version. */
function refuseSplit(group: Group, id: NodeId, report?: MachineReport): void {
  const problem = splitProblem(group, id, report);
  if (problem !== null) throw new LogError('refused', `cannot upgrade with ${problem}`);
}

/** Asks anew, because the last hello may be that of a process which older code has replaced. False: its version is unknown. */
async function confirmsSupport({ group, runner, to: version }: Attempt, id: NodeId): Promise<boolean> {
  const refused = (reason: string): LogError =>
    new LogError('refused', `cannot upgrade to version ${version}: node ${id} ${reason}`);
  if (reachableNodes(group).every(({ node }) => node !== id)) return false;
  const result = await group.host.rpc.call(id, MACHINE, { name: group.settings.name });
  const report = result.value;
  if (report == null) return false;
  if (report.maxVersion < version) throw refused(`supports only up to version ${report.maxVersion}`);
  if (report.minVersion === null) throw refused('has a machine without minVersion');
  refuseSplit(group, id, report);
  // Before the first command, only a replica that has restored a snapshot has a start version.
  if (runner.status().commands === 0 && report.health === 'ok') return true;
  return report.startVersion !== null || group.machineOf(group.settings.id)?.startVersion === null;
}

async function isSupported(attempt: Attempt): Promise<boolean> {
  const { group, call } = attempt;
  const known = [...reachableNodes(group), ...currentVoters(group)].map(({ node }) => node);
  const all = [...new Set([...known, ...membersOf(group).keys()])];
  const confirmed = await Promise.all(all.map((id) => confirmsSupport(attempt, id)));
  const absent = all.filter((_, index) => confirmed[index] !== true);
  if (absent.length > 0)
    call.waitingFor = () => `the version of node ${absent.join(', ')} is unknown: start or remove that node`;
  return absent.length === 0;
}

/** Resolves to the offset, or to an error after which the call can continue. */
async function propose({ group, call }: Attempt, entry: Buffer, after?: number): Promise<number | LogError> {
  let offset = 0;
  call.waitingFor = () => group.diagnosis();
  return await call
    .step(async (options) => (offset = await group.propose([entry], { ...options, after, immediate: true })))
    .then(
      () => offset,
      (error: LogError) =>
        error.code === 'outcome-unknown' || error.code === 'conflict' ? error : Promise.reject(error),
    );
}

function proposeUpgrade(attempt: Attempt, after?: number): Promise<number | LogError> {
  const { call, from, to } = attempt;
  call.isRequested = true;
  return propose(attempt, encodeControl({ kind: 'upgrade', from, to }), after);
}

/** Resolves to the index of the last command in the state that passed. Null: the trial did not run. */
async function runTrial(attempt: Attempt, trial: Trial): Promise<number | null> {
  const { call, runner } = attempt;
  const stateOf = (): Trial['state'] => trial.state;
  trial.state = 'wanted';
  const offset = await propose(attempt, encodeControl({ kind: 'snapshot' }));
  if (typeof offset !== 'number') return null;
  call.waitingFor = () => 'the trial of machine.migrate has not ended: raise timeoutMs for a large state';
  while (stateOf() === 'running' || runner.status().applied <= offset) await call.pause();
  const state = stateOf();
  if (state instanceof LogError) throw state;
  return typeof state === 'number' ? state : null;
}

/** False: a command has changed the state since its trial. Other entries, such as hashes, only move the condition. */
async function proposeVerdict(attempt: Attempt, commands: number): Promise<boolean> {
  const { call, runner, from } = attempt;
  for (let after = runner.status().applied - 1; runner.status().commands === commands;) {
    const result = await proposeUpgrade(attempt, after);
    if (typeof result === 'number' || result.lastOffset == null) return true;
    after = result.lastOffset;
    while (runner.status().applied <= after) await call.pause();
    if (runner.status().version !== from) return true;
    call.isRequested = false;
  }
  return false;
}

/** Gives up when a member is absent, so that no command waits for it. */
async function tryAndPropose(attempt: Attempt, trial: Trial): Promise<void> {
  const { runner, from } = attempt;
  const mayContinue = async (): Promise<boolean> =>
    (await isSupported(attempt)) && isTrusted(attempt) && runner.status().version === from;
  // The first round also shows that the members have heard of the hold.
  while (await mayContinue()) {
    const commands = await runTrial(attempt, trial);
    if (commands === null || !(await mayContinue()) || (await proposeVerdict(attempt, commands))) return;
  }
}

/** A trial on a wrong state would prove nothing. */
function isTrusted({ runner }: Attempt): boolean {
  const { health } = runner.status();
  if (health !== 'diverged') return health !== 'restoring';
  throw new LogError('refused', 'the majority contradicts the state of this replica: call upgrade on another node');
}

export async function upgrade(
  group: Group,
  call: AdminCall,
  runner: MachineRunner<unknown>,
  wanted: number | undefined,
): Promise<number> {
  const { minVersion, maxVersion } = runner.status();
  if (minVersion === null) throw invalid('upgrade needs machine.minVersion');
  const to = wanted === undefined ? maxVersion : checkInteger('version', wanted, minVersion, maxVersion);
  // Each round begins by reading the outcome of the previous one.
  for (let isFirst = true; ; isFirst = false) {
    let end = 0;
    await call.step(async (options) => (end = await group.barrier(options)));
    while (runner.status().applied < end) await call.pause();
    const { version: from } = runner.status();
    if (isFirst) for (const { node } of reachableNodes(group)) refuseSplit(group, node);
    if (from > to && isFirst)
      throw new LogError('refused', `the group runs version ${from}, and cannot go back to version ${to}`);
    if (from >= to) return from;
    const attempt = { group, call, runner, from, to };
    while (!(await isSupported(attempt))) await call.pause();
    if (!runner.trials.isNeeded) await proposeUpgrade(attempt);
    else if (isTrusted(attempt)) await runner.trials.during(to, (trial) => tryAndPropose(attempt, trial));
    else await call.pause();
  }
}
