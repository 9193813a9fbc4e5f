/**
 * How far V8 lets the heap grow: far under a stream, which needs the room, and little otherwise.
 *
 *   live heap + external memory ──▶ limit = live × (1 + percent / 100)      V8 computes it after each full collection
 *
 * Batches are external memory, which counts for that limit, and a node's live heap is so small (10 MB) that V8's own
 * factor leaves room for about 15 MB of them: a stream then causes one full collection per 15 MB. Without a stream, more room only
 * fills with garbage. docs/internals/runtime.md has the measurements.
 *
 * The flags that set the first limit are read when the heap is made, before any script runs. The growing factors are read
 * whenever a generation is resized, so a node can set them however it was started.
 */
import { millis } from '../../../raft/index.ts';
import type { Clock, LogSink } from '../ports/index.ts';
import { watchRate } from './arrivals.ts';
import type { Arrivals } from './arrivals.ts';
import { HeapShrinking, KEEP_CODE_FLAGS, startShrinkingCollection } from './heap-shrinking.ts';
import { startCollection } from './heap-watch.ts';
import { trimAllocator } from './trim-allocator.ts';

/** Room above the live heap under a stream, when memory is ample. */
const ROOM_BYTES = 128 << 20;
/** Less room saves memory, but at 1,000 records a second full collections then come often enough to raise the p99. */
const CALM_ROOM_BYTES = 48 << 20;
/** A stream brings at least {@link STREAM_BYTES} in a second. It has ended after {@link CALM_AFTER_MS} below that rate. */
const STREAM_BYTES = 4 << 20;
const CALM_AFTER_MS = 4000;
/** Small messages count as a stream once the event loop is this busy at two checks in a row. They leave as much garbage. */
const BUSY_UTILIZATION = 0.5;
const CHECK_INTERVAL = millis(2000);
/** Under this, a heap is one that has just started. */
const LIVE_BYTES_MIN = 8 << 20;
/** Left to itself, V8 lets a large heap grow up to fourfold. */
const PERCENT_MIN = 50;
/** A collection costs CPU time that grows with the heap. A larger heap waits for V8 to start one. */
const FORCED_COLLECTION_BYTES_MAX = 64 << 20;
/**
 * V8 sizes the young generation from the machine's memory, and Node 26 lets it grow to 64 MiB and more. With less room than this, it
 * stops growing at a share of the room.
 */
const YOUNG = { roomBytesMin: 64 << 20, share: 1 / 4 };
/** Above this share of the memory budget, free pages are returned during a stream too. Buffers of many sizes leave many of them. */
const CROWDED_SHARE = 3 / 4;

/** V8's `--heap-growing-percent` for a heap of so many bytes. */
export function heapGrowingPercent(liveBytes: number, roomBytes = ROOM_BYTES): number {
  return Math.max(PERCENT_MIN, Math.round((100 * roomBytes) / Math.max(liveBytes, LIVE_BYTES_MIN)));
}

export interface Heap {
  usedBytes(): number;
  /** With its free space and its buffers. */
  committedBytes(): number;
  /** Of the whole process. */
  residentBytes(): number;
  setGrowingPercent(percent: number): void;
  /** Lets the young generation grow only if it is smaller than `bytes` now. */
  limitYoung(bytes: number): void;
  /** Starts a full collection. */
  collect(): void;
  /** Starts a full collection that also gives up free space, and discards compiled code. */
  shrink(): void;
  /** Returns freed buffers to the operating system. */
  release(): void;
}

/** From now on, V8 no longer shrinks the heap by itself. */
export function processHeap(log: LogSink): Heap {
  // Loaded by who needs it: 2 ms of a start.
  const { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } = process.getBuiltinModule('node:v8');
  let mayYoungGrow = true;
  for (const flag of KEEP_CODE_FLAGS) setFlagsFromString(flag);
  return {
    usedBytes: () => getHeapStatistics().used_heap_size,
    committedBytes() {
      const { total_physical_size: heap, external_memory: buffers } = getHeapStatistics();
      return heap + buffers;
    },
    residentBytes: () => process.memoryUsage.rss(),
    setGrowingPercent: (percent) => setFlagsFromString(`--heap-growing-percent=${percent}`),
    limitYoung(bytes) {
      const size = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')?.space_size ?? 0;
      const mayGrow = size < bytes;
      if (mayGrow !== mayYoungGrow) setFlagsFromString(`--semi-space-growth-factor=${mayGrow ? 2 : 1}`);
      mayYoungGrow = mayGrow;
    },
    collect: startCollection,
    shrink: startShrinkingCollection,
    release: () => void trimAllocator(log),
  };
}

/** Gives the heap its room during streams, and takes it back after them. Keeps no process alive. */
export function keepHeapRoom(
  { heapRoom: roomBytes, total }: { readonly heapRoom: number; readonly total: number },
  network: Arrivals,
  clock: Clock,
  heap: Heap,
): void {
  let isStreaming = false;
  let streamedAt = -Infinity;
  let isReleaseDue = false;
  let busyChecks = 0;
  let percent = -1;
  const shrinking = new HeapShrinking(network, clock);
  const setRoom = (): void => {
    const wanted = heapGrowingPercent(heap.usedBytes(), isStreaming ? roomBytes : Math.min(roomBytes, CALM_ROOM_BYTES));
    if (wanted !== percent) heap.setGrowingPercent((percent = wanted));
    if (roomBytes < YOUNG.roomBytesMin) heap.limitYoung(roomBytes * YOUNG.share);
  };
  const check = (): void => {
    clock.setTimer(CHECK_INTERVAL, check, 'aligned');
    const isCrowded = heap.residentBytes() > CROWDED_SHARE * total;
    // V8 frees the buffers on another thread, after the collection.
    if (isReleaseDue || (isStreaming && isCrowded)) heap.release();
    busyChecks = (clock.utilization?.() ?? 0) >= BUSY_UTILIZATION ? busyChecks + 1 : 0;
    if (busyChecks >= (isStreaming ? 1 : 2)) [isStreaming, streamedAt] = [true, clock.now()];
    const hasEnded = isStreaming && clock.now() - streamedAt >= CALM_AFTER_MS;
    if (hasEnded) isStreaming = false;
    setRoom();
    const mustShrink = !isStreaming && shrinking.isDue(heap.committedBytes(), isCrowded);
    isReleaseDue = hasEnded || mustShrink;
    if (mustShrink) heap.shrink();
    // The limit of the stream holds until the next collection, which may be minutes away.
    else if (hasEnded && heap.usedBytes() <= FORCED_COLLECTION_BYTES_MAX) heap.collect();
  };
  watchRate(network, clock, STREAM_BYTES, () => {
    streamedAt = clock.now();
    if (isStreaming) return true;
    isStreaming = true;
    setRoom();
    return true;
  });
  check();
}
