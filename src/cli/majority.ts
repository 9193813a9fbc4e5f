/**
 * Diagnoses a missing majority of the metadata voters, for every command.
 *
 * A command's first response says whether that node has a majority, so a short command on a healthy cluster sends nothing extra.
 * If it has none, its peers are asked, because it may be the only node that is cut off. Before an outage is reported, all nodes are
 * asked once more: a busy node can miss its peers for a moment, and they can be slow to respond. A long command checks again every second.
 */
import { millis } from '../../raft/index.ts';
import { ClientError } from '../client/index.ts';
import { IF_MAJORITY_IS_LOST } from '../cluster/metadata/index.ts';
import type { Clock, Timer } from '../platform/ports/index.ts';
import { CliError, cliErrorOf, EXIT } from './exit-code.ts';
import type { NodeReport } from './node-report.ts';

const CHECK_INTERVAL = millis(1000);
const RESPONSE_WAIT = millis(1000);
const CONFIRMATION_WAIT = millis(1500);

const STALE_MARK = 'last known state, possibly out of date';

interface Outage {
  readonly seenFrom: number;
  readonly missing: readonly number[];
}

function hasMajority({ node, contact }: NodeReport): boolean {
  if (contact === undefined) return false;
  const { leader, voters, missing } = contact;
  // A leader without a majority steps down, so following one is enough.
  return 2 * missing.length < voters.length || (leader !== null && leader !== node && !missing.includes(leader));
}

/** @param reports of all nodes that responded; none has a majority */
function outageOf(reports: readonly NodeReport[]): Outage | null {
  const report = reports.find(({ contact }) => contact !== undefined);
  return report?.contact === undefined ? null : { seenFrom: report.node, missing: report.contact.missing };
}

function outageText({ seenFrom, missing }: Outage): string {
  const nodes = missing.length === 1 ? `node ${missing[0]} is` : `nodes ${missing.join(', ')} are`;
  return `no majority of the voters: ${nodes} missing (seen from node ${seenFrom})`;
}

export class MajorityWatch {
  readonly #clock: Clock;
  /** Null unless a command is being watched. */
  #note: ((text: string) => void) | null = null;
  /** The node to ask first. */
  #source: NodeReport | null = null;
  #outage: Outage | null = null;
  #diagnosing: Promise<void> | null = null;
  #timer: Timer | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs a command. Its exit code never changes. */
  async during<Result>(work: () => Promise<Result>, note: (text: string) => void): Promise<Result> {
    this.#note = note;
    try {
      const result = await work();
      await this.#diagnosing;
      return result;
    } catch (error) {
      throw await this.#explained(error);
    } finally {
      this.stop();
    }
  }

  stop(): void {
    this.#note = null;
    this.#timer?.cancel();
  }

  /** Takes a response that the command received anyway. */
  observe(report: NodeReport): void {
    if (this.#note === null || this.#source !== null) return;
    this.#source = report;
    void this.#diagnose(report).then(() => this.#schedule());
  }

  async isLost(): Promise<boolean> {
    await this.#diagnosing;
    return this.#outage !== null;
  }

  /** The voters that are missing. Empty while there is a majority. */
  async missing(): Promise<readonly number[]> {
    await this.#diagnosing;
    return this.#outage?.missing ?? [];
  }

  /** Lines for the top of a table, since a redraw wipes the notice. Empty while there is a majority. */
  async heading(): Promise<string> {
    await this.#diagnosing;
    return this.#outage === null ? '' : `${STALE_MARK}\n${outageText(this.#outage)}\n\n`;
  }

  async #explained(error: unknown): Promise<unknown> {
    await this.#diagnosing;
    const failure = error instanceof ClientError ? cliErrorOf(error) : error;
    if (!(failure instanceof CliError)) return error;
    const { exitCode } = failure;
    // The nodes may have died since the last check.
    if (exitCode === EXIT.unreachable && this.#outage === null) await this.#check();
    if (this.#outage === null || (exitCode !== EXIT.unreachable && exitCode !== EXIT.temporary)) return error;
    return new CliError(
      exitCode,
      `the command failed without a majority: ${error instanceof ClientError ? error.message : failure.message}`,
      `start or reconnect the missing nodes (${this.#outage.missing.join(', ')}); ${IF_MAJORITY_IS_LOST}`,
      { cause: error },
    );
  }

  #schedule(): void {
    if (this.#note === null) return;
    this.#timer = this.#clock.setTimer(CHECK_INTERVAL, () => void this.#check().then(() => this.#schedule()));
  }

  async #check(): Promise<void> {
    if (this.#source !== null) await this.#diagnose((await this.#ask([this.#source]))[0]);
  }

  /** @param first the source's report, if it responded */
  async #diagnose(first: NodeReport | undefined): Promise<void> {
    if (first !== undefined && hasMajority(first)) return this.#conclude([first]);
    const source = first ?? this.#source;
    const asked = this.#ask(source?.peers.filter(({ node }) => node !== source.node) ?? []);
    const concluded = asked.then(async (others) => {
      const reports = first === undefined ? others : [first, ...others];
      this.#conclude(this.#outage !== null || reports.some(hasMajority) ? reports : await this.#confirmed(reports));
    });
    // The command waits only for a suspicion that it has not reported yet.
    if (first !== undefined && this.#outage === null) this.#diagnosing = concluded;
    await concluded;
  }

  /** The newest report of each node, after all were asked again. */
  async #confirmed(reports: readonly NodeReport[]): Promise<readonly NodeReport[]> {
    const [first] = reports;
    if (first === undefined) return reports;
    const others = first.peers.filter(({ node }) => node !== first.node);
    const newer = await this.#ask([first, ...others], CONFIRMATION_WAIT);
    return [...new Map([...reports, ...newer].map((report) => [report.node, report])).values()];
  }

  #conclude(reports: readonly NodeReport[]): void {
    if (reports.length === 0) return;
    const sound = reports.find(hasMajority);
    const [before, outage] = [this.#outage, sound === undefined ? outageOf(reports) : null];
    this.#source = sound ?? reports[0] ?? null;
    this.#outage = outage;
    if (outage?.missing.join() === before?.missing.join()) return;
    if (outage === null) return this.#note?.('flotilla: a majority of the voters is reachable again');
    this.#note?.(`flotilla: ${outageText(outage)}\nflotilla: any output shows the ${STALE_MARK}`);
  }

  /** The reports that arrive in time. One with a majority ends the wait. */
  #ask(nodes: NodeReport['peers'], wait = RESPONSE_WAIT): Promise<readonly NodeReport[]> {
    if (this.#note === null) return Promise.resolve([]);
    return new Promise((resolve, reject) => {
      const reports: NodeReport[] = [];
      const finish = (): void => {
        timer.cancel();
        resolve([...reports]);
      };
      const timer = this.#clock.setTimer(wait, finish);
      const asked = nodes.map(async ({ ask }) => {
        try {
          reports.push(await ask());
          if (reports.some(hasMajority)) finish();
        } catch (error) {
          // A node that cannot be asked has no say.
          if (!(error instanceof ClientError || error instanceof CliError)) throw error;
        }
      });
      Promise.all(asked).then(finish, reject);
    });
  }
}
