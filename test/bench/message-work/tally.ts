/** Sums V8's call counts or allocation samples by source function, through the bundles' source maps. */
import { existsSync, readFileSync } from 'node:fs';
import type { HeapProfiler, Profiler } from 'node:inspector';
import { SourceMap } from 'node:module';
import type { SourceMapPayload } from 'node:module';

/** What `runCached` puts before the first line of a bundle with a hash in its name. */
const WRAPPER_LENGTH = '(function(exports,require,module,__filename,__dirname){'.length;

class Script {
  readonly #path: string;
  readonly #map: SourceMap | null = null;
  readonly #lineStarts = [0];
  readonly #shift: number;

  constructor(url: string) {
    const path = url.replace(/^file:\/\//, '');
    this.#path = path;
    this.#shift = /-[\da-f]{12}\.js$/.test(path) ? WRAPPER_LENGTH : 0;
    if (!existsSync(`${path}.map`)) return;
    this.#map = new SourceMap(JSON.parse(readFileSync(`${path}.map`, 'utf8')) as SourceMapPayload);
    for (const { index } of readFileSync(path, 'latin1').matchAll(/\n/g))
      this.#lineStarts.push(this.#shift + index + 1);
  }

  atOffset(offset: number): string {
    const line = this.#lineStarts.findLastIndex((start) => start <= offset);
    return this.at(line, offset - (this.#lineStarts[line] ?? 0));
  }

  at(line: number, column: number): string {
    const entry = this.#map?.findEntry(line, line === 0 ? column - this.#shift : column);
    const place = entry && 'originalSource' in entry ? `${entry.originalSource}:${entry.originalLine + 1}` : this.#path;
    return place.replace(/^.*node_modules\/|^(\.\.\/)+/, '');
  }
}

export class Tally {
  /** By `FILE:LINE NAME`. */
  readonly #sums = new Map<string, number>();
  readonly #scripts = new Map<string, Script>();
  readonly #messages: number;

  constructor(messages: number) {
    this.#messages = messages;
  }

  addCalls({ url, functions }: Profiler.ScriptCoverage): void {
    for (const { functionName, ranges } of functions) {
      const { count = 0, startOffset = 0 } = ranges[0] ?? {};
      if (count > 0) this.#add(`${this.#script(url).atOffset(startOffset)} ${functionName}`, count);
    }
  }

  /** What the runtime allocates counts for the function that called it. */
  addAllocations({ callFrame, selfSize, children }: HeapProfiler.SamplingHeapProfileNode, caller = 'node:'): void {
    const { url, lineNumber, columnNumber, functionName } = callFrame;
    const isRuntime = url === '' || url.startsWith('node:');
    const key = isRuntime ? caller : `${this.#script(url).at(lineNumber, columnNumber)} ${functionName}`;
    this.#add(key, selfSize);
    for (const child of children) this.addAllocations(child, key);
  }

  /** For each message, largest first. */
  groupedBy(groupOf: (key: string) => string): Map<string, number> {
    const groups = new Map<string, number>();
    for (const [key, sum] of this.#sums) groups.set(groupOf(key), (groups.get(groupOf(key)) ?? 0) + sum);
    return new Map([...groups].toSorted((left, right) => right[1] - left[1]));
  }

  sum(pattern = /^/): number {
    return [...this.#sums].reduce((all, [key, sum]) => (pattern.test(key) ? all + sum : all), 0);
  }

  #add(key: string, amount: number): void {
    this.#sums.set(key, (this.#sums.get(key) ?? 0) + amount / this.#messages);
  }

  #script(url: string): Script {
    const script = this.#scripts.get(url) ?? new Script(url);
    this.#scripts.set(url, script);
    return script;
  }
}
