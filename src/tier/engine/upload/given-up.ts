/**
 * A lost object may span the local start. Once its records below the local start are given up, the rest can be uploaded again,
 * with the batches of their gaps before it.
 */
import { Buffer } from 'node:buffer';
import { gapsOf } from '../../../cluster/metadata/index.ts';
import { gapBatch } from '../../../partition/index.ts';
import { chunkKey, digestOf } from '../../format/index.ts';
import type { RangeIndex, TierChunk } from '../../format/index.ts';
import type { TierContext } from '../context.ts';
import { outsideGaps } from '../gaps.ts';
import type { Leadership } from '../leadership.ts';
import { readLocal } from '../local-log.ts';
import type { LocalRun } from '../local-log.ts';
import { putObject } from '../put.ts';

/** Null unless gaps reach from `from` up to the local start. */
export function readGivenUp({ host }: TierContext, { partition }: Leadership, from: number): LocalRun | null {
  const { id, localStart } = partition;
  if (from >= localStart) return null;
  const all = gapsOf(host.image().topicsById.get(id.topicId), id.index);
  if (outsideGaps({ base: from, end: localStart }, all).length > 0) return null;
  const gaps = all.filter(({ base, end }) => end > from && base < localStart);
  const batches = gaps.map((gap) =>
    gapBatch({ ...gap, base: Math.max(gap.base, from), end: Math.min(gap.end, localStart) }),
  );
  return { contents: Buffer.concat(batches), end: localStart };
}

/** Uploads a chunk in place of `lost`, and resolves to the index with it. Null while `lost` has records that no disk has. */
export async function replaceChunk(
  context: TierContext,
  led: Leadership,
  index: RangeIndex,
  lost: TierChunk,
): Promise<RangeIndex | null> {
  const { clock, crypto } = context.host.options.ports;
  const gaps = readGivenUp(context, led, Math.max(lost.start, led.tier.logStart));
  if (gaps === null) return null;
  const rest = await readLocal(led.partition, clock, { from: gaps.end, end: lost.end, bytes: lost.bytes });
  led.requireCurrent();
  if (rest.end !== lost.end) return null;
  const contents = Buffer.concat([gaps.contents, rest.contents]);
  const digest = await digestOf(crypto, contents);
  const chunk = { ...lost, bytes: contents.length, digest };
  await putObject(context.store.uploads, { key: chunkKey(led.place, chunk), digest, contents }, led.signal);
  return { ...index, chunks: index.chunks.map((each) => (each === lost ? chunk : each)) };
}
