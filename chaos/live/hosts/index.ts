/** `flotilla chaos live --hosts`: the simulator's lasting faults on the kernel's network stack, with stock clients. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { needsWritable } from '../../command/draw.ts';
import { UsageError } from '../../command/options.ts';
import { EXIT } from '../../command/run.ts';
import { pageOf } from '../../report/index.ts';
import { HOST_CLIENTS, isInstalled } from './clients.ts';
import type { RoundPlan } from './hosts-round.ts';
import { Namespaces, requireTools } from './namespaces.ts';
import { readHostsOptions } from './options.ts';
import { tableOf, violationsOf } from './results.ts';
import type { HostsResult } from './results.ts';
import { spawnRound } from './round-process.ts';

interface RoundReport extends HostsResult {
  readonly violations: readonly string[];
  readonly html: string;
}

const progress = (line: string): void => void process.stderr.write(`${line}\n`);

export async function hostsCommand(args: readonly string[]): Promise<number> {
  const { faults, seed, out, json, ...shape } = readHostsOptions(args);
  requireTools();
  makeDirectory(out);
  const htmlOf = (fault: string): string => join(out, `hosts-${fault}.html`);
  for (const fault of faults) needsWritable(htmlOf(fault));
  for (const { name } of HOST_CLIENTS.filter((client) => !isInstalled(client)))
    progress(`${name} is left out; install it beside flotilla to include it`);
  const interrupt = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupt.abort());
  const rounds: RoundReport[] = [];
  let code: number = EXIT.nothing;
  try {
    for (const fault of faults) rounds.push(await play({ fault, seed, ...shape }, htmlOf(fault), interrupt.signal));
  } catch (error) {
    const { aborted } = interrupt.signal;
    if (error instanceof UsageError && !aborted) throw error;
    progress(aborted ? 'interrupted' : `harness failure: ${String(error)}`);
    code = aborted ? EXIT.interrupted : EXIT.broken;
  }
  const violations = rounds.flatMap((round) => round.violations.map((text) => `VIOLATION ${round.fault}: ${text}`));
  if (violations.length > 0) code = EXIT.violation;
  if (json) process.stdout.write(`${JSON.stringify({ seed, passed: code === EXIT.nothing, rounds })}\n`);
  else if (rounds.length > 0) process.stdout.write(`${[tableOf(rounds), ...violations].join('\n')}\n`);
  return code;
}

function makeDirectory(path: string): void {
  try {
    mkdirSync(path, { recursive: true });
  } catch (cause) {
    throw new UsageError(`invalid --out ${path}: ${(cause as Error).message}`, { cause });
  }
}

async function play(plan: RoundPlan, html: string, interrupt: AbortSignal): Promise<RoundReport> {
  const namespaces = new Namespaces();
  let keepsData = false;
  try {
    namespaces.create(plan.nodes);
    Namespaces.removeLeftovers();
    progress(plan.fault);
    keepsData = true;
    const { result, picture } = await spawnRound(namespaces, plan, interrupt);
    const violations = violationsOf(result);
    keepsData = violations.length > 0;
    writeFileSync(html, pageOf(picture));
    progress(`  ${result.target}, load average ${result.loadAverage.toFixed(1)}`);
    progress(`  status: ${result.status}\n  timeline: ${html}`);
    return { ...result, violations, html };
  } finally {
    namespaces.remove();
    if (keepsData && !interrupt.aborted) progress(`  data and logs: ${namespaces.directory}`);
    else namespaces.removeData();
  }
}
