/** The health of topics as the nodes assess it. Only they know about damage and full disks, so it comes from the HTTP API. */
import type { Health } from '../../cluster/health/index.ts';
import { attempt } from '../attempt.ts';
import type { CliContext } from '../context.ts';
import { CliError } from '../exit-code.ts';
import { terminalWidth } from '../terminal-text.ts';

interface TopicHealth {
  readonly topic: string;
  readonly health: Health;
}

interface TopicPage {
  readonly total: number;
  readonly topics: readonly TopicHealth[];
}

const PAGE_ROWS = 1000;

const unknown = (reason: string): Health => ({ state: 'unknown', reasons: [reason] });
const NOT_REPORTED = unknown('the node did not report it');

/** A piped table keeps the columns and rows that scripts know. */
export function showsHealth({ format }: CliContext): boolean {
  return format !== 'table' || terminalWidth() !== null;
}

export function healthText({ state, reasons }: Health): string {
  return reasons.length === 0 ? state : `${state}: ${reasons.join('; ')}`;
}

/** The response, or the health to show instead. The command itself needs only the Kafka port, so it does not fail. */
async function ask<Response>(context: CliContext, path: string): Promise<{ response: Response } | Health> {
  const response = await attempt(context, context.access.api('GET', `/api/v1${path}`));
  if (await context.access.majority.isLost()) return unknown('no majority of the voters');
  return response instanceof CliError ? unknown(response.message) : { response: response as Response };
}

export async function healthOfTopic(context: CliContext, name: string): Promise<Health> {
  const result = await ask<TopicHealth>(context, `/topics/${encodeURIComponent(name)}`);
  return 'response' in result ? result.response.health : result;
}

export async function healthOfTopics(context: CliContext): Promise<(name: string) => Health> {
  const known = new Map<string, Health>();
  for (let offset = 0, total = 1; offset < total; offset += PAGE_ROWS) {
    const result = await ask<TopicPage>(context, `/topics?internal=true&limit=${PAGE_ROWS}&offset=${offset}`);
    if (!('response' in result)) return (name) => known.get(name) ?? result;
    total = result.response.total;
    for (const { topic, health } of result.response.topics) known.set(topic, health);
  }
  return (name) => known.get(name) ?? NOT_REPORTED;
}
