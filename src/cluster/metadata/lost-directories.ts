/**
 * The data directories that a recovery has gone on without. See docs/internals/membership.md.
 *
 * They may be a majority of the old voters, and can then form a second cluster with the same id. That is harmless while the survivors
 * dial them and tell them of the higher term. It stops being so once their node ids belong to other directories.
 */
import { includesVoter } from '../../../raft/index.ts';
import type { Voter } from '../../../raft/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import type { LostDirectory, MetadataImage } from './image.ts';
import { readVoters } from './voter-codec.ts';

/** The oldest are forgotten. */
const LOST_MAX = 1024;

type Lost = MetadataImage['lostDirectories'];

/** After a recovery with these survivors. One that was replaced earlier is a member again. */
export function lostDirectoriesAfter(image: MetadataImage, survivors: readonly Voter[]): Lost {
  if (image.featureLevel < FeatureLevel.V8) return undefined;
  const earlier = image.lostDirectories ?? [];
  const registered = [...image.brokers.values()].map(({ node, directory }) => ({ node, directory, isReplaced: false }));
  const lost = [...earlier, ...registered.filter((each) => !includesVoter(earlier, each))]
    .filter((each) => !includesVoter(survivors, each))
    .slice(-LOST_MAX);
  return lost.length > 0 ? lost : undefined;
}

/** A lost directory that registers has rejoined. Another one with its node id replaces it. */
export function withRegistration(lost: Lost, { node, directory }: Voter): Lost {
  if (lost?.some((each) => each.node === node) !== true) return lost;
  const rest = lost
    .filter((each) => each.directory !== directory)
    .map((each) => (each.node === node ? { ...each, isReplaced: true } : each));
  return rest.length > 0 ? rest : undefined;
}

/** It never joins again, unless another recovery names it as a survivor. */
export function isReplacedDirectory({ lostDirectories }: MetadataImage, { directory }: Voter): boolean {
  return lostDirectories?.some((each) => each.isReplaced && each.directory === directory) === true;
}

interface LostMessage {
  readonly node?: number | null;
  readonly directory?: string | null;
  readonly isReplaced?: boolean | null;
}

/** For spreading into an image. */
export function readLostDirectories(messages: readonly LostMessage[]): Pick<MetadataImage, 'lostDirectories'> {
  const lostDirectories = readVoters([...messages]).map((voter, at): LostDirectory => ({
    ...voter,
    isReplaced: messages[at]?.isReplaced === true,
  }));
  return lostDirectories.length > 0 ? { lostDirectories } : {};
}
