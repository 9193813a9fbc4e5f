/**
 * The file that says which group a log belongs to. It is written before the replica talks to any peer.
 *
 * It is a CRC u32, and then JSON.
 */
import type { LogPosition, Voter } from '../../raft/index.ts';
import { crc32c, isJsonObject, isListOf, isName, isVoters, readJson } from '../../storage/index.ts';
import type { Disk } from '../../storage/index.ts';
import type { Settings } from './contract.ts';
import { logPath } from './directory.ts';
import { damagedError, LogError } from './errors.ts';
import { formatVoters, invalid } from './options.ts';
import { isFloor } from './protocol.ts';

/** Only a restored group has format 2. */
const VERSION = 2;
const CRC_BYTES = 4;

/** The first voters with their random directory ids. They identify the group for its whole life. */
export type Founders = readonly Voter[];

export interface Identity {
  /** Null: the log has joined no group yet. */
  readonly founders: Founders | null;
  /** A fingerprint of the restored data with which the group begins. */
  readonly restore?: string | undefined;
  /** Where this node's restored log ends; once the group is founded, the highest among the founders. No lower log may be elected. */
  readonly floor?: LogPosition | undefined;
}

export function describeMode(mode: unknown): string {
  return mode === 'machine' ? 'with a machine' : 'without a machine';
}

export async function writeIdentity(
  disk: Disk,
  settings: Settings,
  { founders, restore, floor }: Identity,
): Promise<void> {
  const directory = logPath(settings);
  const { mode, voters } = settings;
  const json = Buffer.from(
    JSON.stringify({
      version: restore === undefined ? 1 : VERSION,
      mode,
      founders,
      restore,
      floor,
      voters: formatVoters(voters),
    }),
  );
  const crc = Buffer.alloc(CRC_BYTES);
  crc.writeUInt32BE(crc32c(json));
  const file = await disk.open(`${directory}/identity.tmp`, 'create');
  try {
    await file.truncate(0);
    await file.write([crc, json], 0);
    await file.datasync();
  } finally {
    await file.close();
  }
  await disk.rename(`${directory}/identity.tmp`, `${directory}/identity`);
  await disk.syncDirectory(directory);
}

export async function readIdentity(
  disk: Disk,
  settings: Settings,
): Promise<(Identity & Pick<Settings, 'mode'> & { readonly voters: readonly string[] }) | null> {
  const path = `${logPath(settings)}/identity`;
  if (!(await disk.exists(path))) return null;
  const bytes = Buffer.from(await disk.readFile(path));
  const body = bytes.subarray(CRC_BYTES);
  const json = body.length > 0 && bytes.readUInt32BE(0) === crc32c(body) ? readJson(body) : null;
  if (!isJsonObject(json)) throw damagedError(`${path}: checksum mismatch`);
  const { version, mode, founders, restore, floor, voters } = json;
  if (version !== 1 && version !== VERSION)
    throw new LogError(
      'wrong-directory',
      `${path} has format ${String(version)}; this version reads formats up to ${VERSION}`,
    );
  const isOrigin = (founders === null || isVoters(founders)) && (restore === undefined || isName(restore));
  if (!isOrigin || !isFloor(floor) || !isListOf(voters, isName) || (mode !== 'log' && mode !== 'machine'))
    throw damagedError(`${path}: invalid fields`);
  return { founders, restore, floor, mode, voters };
}

/** Refuses settings that do not fit the group, and records a changed voter list. */
export async function loadIdentity(disk: Disk, settings: Settings): Promise<Identity> {
  const identity = await readIdentity(disk, settings);
  if (identity === null) return { founders: null };
  const { mode, voters } = identity;
  const subject = `log "${settings.name}" in ${settings.directory}`;
  const given = formatVoters(settings.voters);
  if (!settings.relocated && !given.some((voter) => voters.includes(voter))) {
    const next = 'if this is the same group at new addresses, set relocated: true';
    throw new LogError(
      'wrong-directory',
      `${subject} belongs to the group ${voters.join(',')}, not to ${given.join(',')}; ${next}`,
    );
  }
  const idsOf = (list: readonly string[]): string => list.map((voter) => voter.split('@')[0]).join();
  if (identity.founders === null && idsOf(given) !== idsOf(voters))
    throw invalid(`${subject} was restored for the voters ${idsOf(voters)}, and must first be opened with those`);
  if (mode !== settings.mode) throw invalid(`${subject} was created ${describeMode(mode)}, and must be opened so`);
  if (given.join() !== voters.join()) await writeIdentity(disk, settings, identity);
  // A killed process may not have synced the rename.
  else await disk.syncDirectory(logPath(settings));
  return identity;
}
