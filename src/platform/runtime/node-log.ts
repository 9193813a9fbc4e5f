/**
 * The real `LogSink`: winston, loaded only when the node has time for it.
 *
 * winston takes 40 ms to load, so a new node calls `load` once it is ready. Until then, or if it cannot be loaded, lines are
 * written directly in the same format. No line is held back here, so a crash during start-up loses none.
 */
import type winston from 'winston';
import type { Logger } from 'winston';
import type { LogFields, LogLevel, LogSink } from '../ports/index.ts';
import { formatLogLine } from './log-line.ts';
import type { LogFormat, LogLine } from './log-line.ts';
import { standardErrorOutput } from './log-output.ts';

type Winston = Pick<typeof winston, 'createLogger' | 'format' | 'transports'>;

/** Severity, most severe first. */
const severity: Readonly<Record<LogLevel, number>> = { error: 0, warn: 1, info: 2, debug: 3 };

export interface NodeLogOptions {
  /** The least severe level that is written. */
  readonly level: LogLevel;
  /** `auto`: human on a terminal, JSON otherwise. */
  readonly format: LogFormat | 'auto';
  /** Where lines go. Default: standard error, drained when the process exits. */
  readonly stream?: NodeJS.WritableStream & { readonly isTTY?: boolean };
}

/** What a sink and its children share. */
class Lines {
  readonly threshold: NonNullable<LogSink['threshold']>;
  readonly #stream: NodeJS.WritableStream;
  readonly #format: LogFormat;
  readonly #colour: boolean;
  #logger: Logger | null = null;
  #hasTriedLoading = false;

  constructor(options: NodeLogOptions) {
    const terminal = (options.stream ?? process.stderr).isTTY === true;
    this.threshold = { level: options.level, configured: options.level };
    this.#stream = options.stream ?? standardErrorOutput((lines) => this.#droppedLine(lines));
    this.#stream.on('error', () => undefined);
    this.#format = options.format === 'auto' ? (terminal ? 'human' : 'json') : options.format;
    this.#colour = terminal && process.env['NO_COLOR'] === undefined;
  }

  take(line: LogLine): void {
    if (this.#logger === null) this.writeText(`${this.#text(line)}\n`);
    else this.#logger.log(line.level, this.#text(line));
  }

  async load(importing: () => Promise<Winston>): Promise<void> {
    if (this.#hasTriedLoading) return;
    this.#hasTriedLoading = true;
    let loaded: Winston;
    try {
      loaded = await importing();
    } catch (error) {
      const message = 'winston cannot be loaded; lines are written as they are';
      const fields = { error: error instanceof Error ? error.message : String(error) };
      this.take({ time: Date.now(), level: 'warn', message, fields });
      return;
    }
    const { createLogger, format, transports } = loaded;
    const logger = createLogger({
      levels: severity,
      level: 'debug',
      format: format.printf((info) => String(info.message)),
      transports: [new transports.Stream({ stream: this.#stream, eol: '\n' })],
    });
    // winston buffers lines until its internal pipe starts to flow, which takes a turn of the event loop.
    await new Promise((resolve) => setImmediate(resolve));
    this.#logger = logger;
  }

  writeText(text: string): void {
    this.#stream.write(text);
  }

  #droppedLine(lines: number): string {
    const message = 'log lines dropped: standard error was not writable';
    return `${this.#text({ time: Date.now(), level: 'warn', message, fields: { lines } })}\n`;
  }

  #text(line: LogLine): string {
    return formatLogLine(line, this.#format, this.#colour);
  }
}

async function importWinston(): Promise<Winston> {
  // The default export: a bundled CommonJS package has no other.
  return (await import('winston')).default;
}

export class NodeLog implements LogSink {
  readonly #lines: Lines;
  readonly #fields: LogFields;

  private constructor(lines: Lines, fields: LogFields) {
    this.#lines = lines;
    this.#fields = fields;
  }

  static open(options: NodeLogOptions): NodeLog {
    return new NodeLog(new Lines(options), {});
  }

  get threshold(): LogSink['threshold'] {
    return this.#lines.threshold;
  }

  log(level: LogLevel, message: string, fields?: LogFields): void {
    if (severity[level] > severity[this.#lines.threshold.level]) return;
    const all = fields === undefined ? this.#fields : { ...this.#fields, ...fields };
    this.#lines.take({ time: Date.now(), level, message, fields: all });
  }

  child(fields: LogFields): LogSink {
    return new NodeLog(this.#lines, { ...this.#fields, ...fields });
  }

  /** Switches to winston if it can be loaded. Never rejects. */
  load(importing: () => Promise<Winston> = importWinston): Promise<void> {
    return this.#lines.load(importing);
  }

  /** Writes unformatted text, in order with the log lines. */
  writeText(text: string): void {
    this.#lines.writeText(text);
  }
}
