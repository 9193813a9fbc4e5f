/**
 * Retains applied metadata batches beyond snapshots, as spans: an image and the batches that followed it.
 *
 * The current span is in memory; a restart rebuilds it by applying the log. Each snapshot closes it and writes it to
 * `logs/@history-<start offset>`. A node that installs a leader's snapshot has a gap between two spans.
 */
import type { Voter } from '../../../raft/index.ts';
import {
  DiskError,
  inSlices,
  logsPath,
  orDiskError,
  readHistoryFile,
  readJson,
  writeHistoryFile,
} from '../../../storage/index.ts';
import type { WorkBudget } from '../../../storage/index.ts';
import type { Disk, LogSink } from '../../platform/ports/index.ts';
import { decodeImage, emptyImage, encodeImageSteps, withVoters } from '../metadata/index.ts';
import type { MetadataImage } from '../metadata/index.ts';

export interface HistorySpan {
  readonly base: MetadataImage;
  readonly batches: Buffer;
}

const FILES_KEPT = 3;
/** Bounds memory when snapshots are rare. */
const SPAN_BYTES_MAX = 8 << 20;
const FILE_NAME = /^@history-\d{20}(\.tmp)?$/;

function fileName(base: MetadataImage): string {
  return `@history-${String(base.end).padStart(20, '0')}`;
}

export class MetadataHistory {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #sink: LogSink;
  readonly #budget: WorkBudget;
  #base = emptyImage();
  #buffer = Buffer.alloc(0);
  #length = 0;
  #saved: Promise<void> = Promise.resolve();

  constructor(disk: Disk, dataDirectory: string, sink: LogSink, budget: WorkBudget) {
    this.#budget = budget;
    this.#disk = disk;
    this.#directory = logsPath(dataDirectory);
    this.#sink = sink;
  }

  /** Copies `batches`, which resulted in `image`. */
  append(batches: Uint8Array, image: MetadataImage): void {
    const length = this.#length + batches.length;
    if (length > this.#buffer.length) this.#buffer = Buffer.concat([this.#buffer], Math.ceil(length * 1.25));
    this.#buffer.set(batches, this.#length);
    this.#length = length;
    if (length >= SPAN_BYTES_MAX) this.startSpan(image);
  }

  startSpan(base: MetadataImage): void {
    const closed = this.#current();
    this.#base = base;
    this.#buffer = Buffer.alloc(0);
    this.#length = 0;
    if (closed.batches.length > 0) this.#saved = this.#saved.then(() => this.#save(closed));
  }

  /** Newest first. Unreadable files are logged and skipped. */
  async *spans(): AsyncGenerator<HistorySpan> {
    const current = this.#current();
    yield current;
    await this.#saved;
    for (const name of await this.#files()) {
      const span = name.endsWith('.tmp') || name >= fileName(current.base) ? null : await this.#load(name);
      if (span !== null) yield span;
    }
  }

  #current(): HistorySpan {
    return { base: this.#base, batches: this.#buffer.subarray(0, this.#length) };
  }

  async #files(): Promise<readonly string[]> {
    const entries = this.#logged(await orDiskError(this.#disk.list(this.#directory))) ?? [];
    return entries
      .map(({ name }) => name)
      .filter((name) => FILE_NAME.test(name))
      .toReversed();
  }

  async #load(name: string): Promise<HistorySpan | null> {
    const [voters, image, batches] =
      this.#logged(await readHistoryFile(this.#disk, `${this.#directory}/${name}`)) ?? [];
    if (voters === undefined || image === undefined || batches === undefined) return null;
    const decoded = decodeImage(image);
    if (decoded.kind === 'image')
      return { base: withVoters(decoded.image, readJson(voters) as readonly Voter[]), batches };
    this.#sink.log('warn', 'metadata history is incomplete', { reason: `${name}: ${decoded.reason}` });
    return null;
  }

  async #save({ base, batches }: HistorySpan): Promise<void> {
    const own = fileName(base);
    const parts = [
      Buffer.from(JSON.stringify(base.voters)),
      await inSlices(this.#budget, encodeImageSteps(base)),
      batches,
    ];
    this.#logged(await writeHistoryFile(this.#disk, `${this.#directory}/${own}`, parts));
    const names = await this.#files();
    // Later files are from before a restart, and their batches are being applied again.
    const kept = names.filter((name) => name <= own && !name.endsWith('.tmp')).slice(0, FILES_KEPT);
    for (const name of names)
      if (!kept.includes(name)) this.#logged(await orDiskError(this.#disk.removeFile(`${this.#directory}/${name}`)));
  }

  #logged<T>(result: T | DiskError): T | null {
    if (!(result instanceof DiskError)) return result;
    this.#sink.log('warn', 'metadata history is incomplete', { reason: result.message });
    return null;
  }
}
