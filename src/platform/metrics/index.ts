/**
 * Metrics in Prometheus' text format 0.0.4: one HELP and one TYPE line for each name, then its samples.
 */
import { eachRow, finish } from '../../../storage/index.ts';
import type { Steps } from '../../../storage/index.ts';

/** One line of /metrics. `help` and `type` of a name are those of its first sample. */
export interface MetricSample {
  readonly name: string;
  readonly help: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** The series of a histogram. */
  readonly suffix?: '_bucket' | '_sum' | '_count';
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export function gauge(name: string, help: string, value: number, labels: MetricSample['labels'] = {}): MetricSample {
  return { name: `flotilla_${name}`, help, type: 'gauge', labels, value };
}

export function counter(name: string, help: string, value: number, labels: MetricSample['labels'] = {}): MetricSample {
  return { name: `flotilla_${name}`, help, type: 'counter', labels, value };
}

/** Content type of the text. */
export const PROMETHEUS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

function escaped(text: string): string {
  if (!/[\\\n"]/.test(text)) return text;
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"');
}

function valueText(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (value === Number.POSITIVE_INFINITY) return '+Inf';
  return value === Number.NEGATIVE_INFINITY ? '-Inf' : String(value);
}

function sampleLine({ name, suffix, labels, value }: MetricSample): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(text)}"`);
  return `${name}${suffix ?? ''}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${valueText(value)}`;
}

/** Samples of one name stand together, in the order in which the names first come. */
export function* prometheusLines(samples: readonly MetricSample[]): Steps<Iterable<string>> {
  const byName = new Map<string, MetricSample[]>();
  yield* eachRow(samples, (sample) => byName.get(sample.name)?.push(sample) ?? byName.set(sample.name, [sample]));
  return linesOf(byName);
}

function* linesOf(byName: ReadonlyMap<string, readonly MetricSample[]>): Generator<string> {
  for (const [name, same] of byName) {
    const [first] = same;
    if (first === undefined) continue;
    const help = first.help.replaceAll('\\', '\\\\').replaceAll('\n', '\\n');
    yield `# HELP ${name} ${help}\n# TYPE ${name} ${first.type}\n`;
    for (const sample of same) yield `${sampleLine(sample)}\n`;
  }
}

/** The whole page at once, for few samples. */
export function prometheusText(samples: readonly MetricSample[]): string {
  return [...finish(prometheusLines(samples))].join('');
}
