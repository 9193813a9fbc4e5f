/**
 * Runs a sequence of beanstalkd commands against a server, and returns the responses in a form that two servers can share.
 *
 * Time passes only in a `wait` step. It outlasts every delay, time to run and pause of one second, and the steps between two waits
 * take less than that second.
 */

export type Step =
  /**
   * Pipelined. `#N` is the Nth job that was put, counted round. `#held` is the oldest job that the client has reserved and not named
   * that way yet. A `put` lacks its size and body.
   */
  | { readonly client: number; readonly send: readonly string[] }
  /** `block`: a `reserve` that keeps waiting during the next steps. */
  | { readonly client: number; readonly action: 'block' | 'reconnect' }
  | { readonly action: 'wait' };

export interface Link {
  /** Received and not yet parsed, as Latin-1. */
  input: string;
  isClosed: boolean;
  write(text: string): void;
  end(): void;
}

export interface Server {
  connect(client: number): Promise<Link>;
  until(holds: () => boolean): Promise<void>;
  /** Lets the server finish what the last step has started. `idle` is a connection that is not waiting. */
  settle(idle: Link): Promise<void>;
  sleep(milliseconds: number): Promise<void>;
  now(): number;
}

export const CLIENTS = 3;
/** A connection of its own keeps this tube from disappearing. */
export const KEPT_TUBE = 'a';
const WAIT_MS = 1300;
const BURST_MS_MAX = 900;
const UNKNOWN_ID = 2 ** 40;

/** They depend on the clock or describe the process. */
const NOT_COMPARED = /^(age|time-left|pause-time-left|pid|version|rusage-.*|uptime|binlog-.*|hostname|os|platform|id)$/;
/** Documented difference: they continue when a tube disappears and returns. */
const TUBE_COUNTERS = /^(total-jobs|cmd-delete|cmd-pause-tube)$/;

/** The steps between two waits took so long that a timer may have fired among them. */
export class TooSlow extends Error {}

function takeResponse(link: Link): readonly [line: string, body: string | null] | null {
  const end = link.input.indexOf('\r\n');
  if (end < 0) return null;
  const line = link.input.slice(0, end);
  const size = /^(?:OK|(?:FOUND|RESERVED) \d+) (\d+)$/.exec(line)?.[1];
  const next = size === undefined ? end + 2 : end + 4 + Number(size);
  if (link.input.length < next) return null;
  const body = size === undefined ? null : link.input.slice(end + 2, next - 2);
  link.input = link.input.slice(next);
  return [line, body];
}

function comparedYaml(text: string): string {
  const lines = text.split('\n').slice(1, -1);
  if (lines.every((line) => line.startsWith('- '))) return lines.sort().join(' ');
  const fields = new Map(lines.map((line) => line.split(': ') as [string, string]));
  const mayHaveDisappeared = ![undefined, '"default"', `"${KEPT_TUBE}"`].includes(fields.get('name'));
  const isCompared = (key: string): boolean =>
    !NOT_COMPARED.test(key) &&
    !(mayHaveDisappeared && TUBE_COUNTERS.test(key)) &&
    // Documented difference: the delay of a release is not stored.
    !(key === 'delay' && fields.get('releases') !== '0');
  return [...fields].map(([key, value]) => (isCompared(key) ? `${key}=${value}` : key)).join(' ');
}

/** Several jobs become ready at once. beanstalkd gives a waiting client the first that it handles, not the most urgent one. */
function readiesSeveral(step: Step): boolean {
  return 'send' in step ? step.send.length > 1 || /^kick [^01]/.test(step.send[0] ?? '') : true;
}

class SequenceRun {
  readonly #server: Server;
  readonly #idle: Link;
  readonly #clients = new Map<number, { readonly link: Link; readonly held: string[] }>();
  readonly #ids: string[] = [];
  #puts = 0;
  /** At most one client waits, because the protocol does not say which of several gets a job. */
  #blocked: number | null = null;
  #outcome: string[] = [];

  constructor(server: Server, idle: Link) {
    this.#server = server;
    this.#idle = idle;
  }

  async step(step: Step): Promise<string[]> {
    this.#outcome = [];
    if (this.#blocked !== null && (readiesSeveral(step) || ('client' in step && step.client === this.#blocked)))
      await this.#hangUp(this.#blocked);
    if ('send' in step) await this.#sendApart(step.client, step.send);
    else if (step.action === 'wait') await this.#wait();
    else if (step.action === 'reconnect') await this.#hangUp(step.client);
    else await this.#block(step.client);
    if (this.#blocked !== null) {
      await this.#server.settle(this.#idle);
      if ((await this.#client(this.#blocked)).link.input !== '') await this.#unblock(this.#blocked);
    }
    return this.#outcome;
  }

  async #client(number: number): Promise<{ readonly link: Link; readonly held: string[] }> {
    const client = this.#clients.get(number) ?? { link: await this.#server.connect(number), held: [] };
    this.#clients.set(number, client);
    return client;
  }

  /** Documented difference: jobs of different tubes are ordered by the millisecond of their `put`. No two get the same one here. */
  async #sendApart(number: number, commands: readonly string[]): Promise<void> {
    const put = commands.findIndex((line) => line.startsWith('put '));
    const use = commands.findIndex((line, index) => put >= 0 && index > put && line.startsWith('use '));
    await this.#send(number, use < 0 ? commands : commands.slice(0, use));
    if (put >= 0) await this.#server.sleep(1);
    if (use >= 0) await this.#sendApart(number, commands.slice(use));
  }

  async #send(number: number, commands: readonly string[]): Promise<void> {
    const { link, held } = await this.#client(number);
    const idOf = (name: string): string =>
      (name === 'held' ? held.shift() : this.#ids[Number(name) % this.#ids.length]) ?? String(UNKNOWN_ID);
    for (const command of commands) {
      const line = command.replace(/#(\w+)/, (_, name: string) => idOf(name));
      const body = /^put( \d+){3}$/.test(line) ? `job-${(this.#puts += 1)}` : null;
      link.write(body === null ? `${line}\r\n` : `${line} ${body.length}\r\n${body}\r\n`);
    }
    for (let left = commands.length; left > 0; left -= 1) this.#outcome.push(await this.#response(number));
  }

  async #response(number: number): Promise<string> {
    const { link, held } = await this.#client(number);
    let response = takeResponse(link);
    await this.#server.until(() => (response ??= takeResponse(link)) !== null || link.isClosed);
    const [line, body] = response ?? ['closed', null];
    const [word = '', id = ''] = line.split(' ');
    if (word === 'OK') return comparedYaml(body ?? '');
    if (word === 'INSERTED') this.#ids.push(id);
    else if (word === 'RESERVED') held.push(id);
    else if (word !== 'FOUND') return line;
    return `${word} #${this.#ids.indexOf(id)} ${body ?? ''}`.trim();
  }

  /** beanstalkd 1.13 can lose the timer of a reservation. Any line from its holder sets it again. */
  async #wait(): Promise<void> {
    await this.#server.sleep(WAIT_MS);
    for (const number of this.#clients.keys()) await this.#send(number, ['ping']);
    await this.#server.settle(this.#idle);
    this.#outcome = [];
  }

  async #block(number: number): Promise<void> {
    await this.#send(number, ['reserve-with-timeout 0']);
    if (this.#outcome.at(-1) !== 'TIMED_OUT') return;
    (await this.#client(number)).link.write('reserve\r\n');
    this.#blocked = number;
  }

  async #unblock(number: number): Promise<void> {
    this.#blocked = null;
    this.#outcome.push(`waiting client: ${await this.#response(number)}`);
  }

  async #hangUp(number: number): Promise<void> {
    const { link } = await this.#client(number);
    link.end();
    if (this.#blocked === number) this.#blocked = null;
    await this.#server.until(() => link.isClosed);
    this.#clients.delete(number);
    await this.#server.settle(this.#idle);
  }
}

/** Ends with the state of every job, which is one more outcome than there are steps. */
export async function runSequence(server: Server, steps: readonly Step[]): Promise<string[][]> {
  const idle = await server.connect(0);
  idle.write(`use ${KEPT_TUBE}\r\n`);
  await server.until(() => takeResponse(idle) !== null);
  const run = new SequenceRun(server, idle);
  const puts = steps.flatMap((step) => ('send' in step ? step.send.filter((line) => line.startsWith('put ')) : []));
  const outcomes: string[][] = [];
  let burstStart = server.now();
  for (const step of [...steps, { client: 0, send: puts.map((_, index) => `stats-job #${index}`) }]) {
    outcomes.push(await run.step(step));
    if ('action' in step && step.action === 'wait') burstStart = server.now();
    else if (server.now() - burstStart > BURST_MS_MAX)
      throw new TooSlow(`the steps since the last wait took more than ${BURST_MS_MAX} ms: ${JSON.stringify(steps)}`);
  }
  return outcomes;
}
