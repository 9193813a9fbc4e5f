/** The controller's requests about notices. All fail with a `StoreError`. */
import { Buffer } from 'node:buffer';
import { listPages, StoreError } from '../../../platform/ports/index.ts';
import type { CryptoPort, ObjectStore } from '../../../platform/ports/index.ts';
import { CLOCK_KEY, encodeNotice, NOTICE_FOLDER, noticeKey } from '../../format/index.ts';
import type { NoticedTier, StoredNotice } from '../../format/index.ts';
import { hasObjects } from '../tier-folders.ts';
import { coverageOf, uncovered } from './coverage.ts';
import type { Coverage } from './coverage.ts';

/** Every reading needs a new write: an old one may be from a time when the clock was wrong. */
export async function readStoreClock(store: ObjectStore): Promise<number> {
  await store.put(CLOCK_KEY, Buffer.alloc(0));
  for await (const { objects } of listPages(store, NOTICE_FOLDER)) {
    const clock = objects.find(({ key }) => key === CLOCK_KEY);
    if (clock !== undefined) return clock.modifiedMs;
  }
  throw new StoreError('unreachable', `${store.location} does not list ${CLOCK_KEY}, which was just written`);
}

/** Resolves to its key. */
export async function writeNotice(
  store: ObjectStore,
  crypto: CryptoPort,
  clusterId: string,
  tiers: readonly NoticedTier[],
): Promise<string> {
  const contents = encodeNotice({ clusterId, nonce: crypto.randomBytes(8).toString('hex'), tiers });
  const sha256 = await crypto.sha256(contents);
  await store.put(noticeKey(sha256), contents, { sha256 });
  return noticeKey(sha256);
}

/**
 * Removes each due notice that the later due ones cover. An entry of a tier that the metadata does not know keeps its notice
 * while the tier has objects, because a restore needs its log starts.
 */
export async function removeSuperseded(
  store: ObjectStore,
  due: readonly StoredNotice[],
  known: Coverage,
): Promise<void> {
  const kept: StoredNotice[] = [];
  for (const notice of due.toReversed()) {
    if (await isAnyNeeded(store, uncovered(notice.tiers, coverageOf(kept)), known)) kept.push(notice);
    else await store.delete(notice.key);
  }
}

async function isAnyNeeded(store: ObjectStore, tiers: readonly NoticedTier[], known: Coverage): Promise<boolean> {
  if (tiers.some(({ id }) => known.has(id))) return true;
  for (const { id } of tiers) if (await hasObjects(store, id)) return true;
  return false;
}
