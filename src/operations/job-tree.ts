/** Walks a tree of child jobs from one parent downwards, within bounds. The caller reads the jobs. */
import { ClientError, parseMessageId, readChildren, readTreeNode } from '../client/index.ts';
import type { KafkaClient, ListedChild, TreeNode } from '../client/index.ts';
import { errorSummary } from '../message/index.ts';

const PARENTS_MAX = 100;
const PAGES_MAX = 100;
/** For each parent. */
const PROBLEMS_MAX = 10;
const PROBLEM_STATES = ['failed', 'buried', 'forwarding'];

type Place = NonNullable<ReturnType<typeof parseMessageId>>;

/** Null: the caller may not read it, or it is gone. */
export interface TreeReader {
  node(place: Place): Promise<TreeNode | null>;
  children(
    place: Place,
    from: number,
  ): Promise<{ readonly children: readonly ListedChild[]; readonly total: number } | null>;
}

export interface TreeWait extends Omit<NonNullable<TreeNode['wait']>, 'queues'> {
  readonly id: string;
  readonly depth: number;
  readonly queues: string[];
  /** The first children that have failed, or that are buried or being dead-lettered. */
  readonly problems: {
    readonly id: string;
    readonly state: string;
    readonly cause: string;
    readonly error: string | null;
  }[];
}

export interface JobTree {
  readonly parent: string | null;
  /** Each is followed by those of its waiting children. */
  readonly waits: TreeWait[];
  /** False: the tree is larger than what was read, or a part could not be read. */
  readonly complete: boolean;
}

export function clientTreeReader(kafka: KafkaClient): TreeReader {
  const orNull = (error: unknown): null => {
    if (error instanceof ClientError && error.kind === 'refused') return null;
    throw error;
  };
  return {
    node: (place) => readTreeNode(kafka, place).catch(orNull),
    children: (place, from) => readChildren(kafka, place, { from, withResults: false }).catch(orNull),
  };
}

export async function walkTree(reader: TreeReader, id: string, root: TreeNode): Promise<JobTree> {
  const waits: TreeWait[] = [];
  let [pages, complete] = [0, true];
  const visit = async (own: string, depth: number, known?: TreeNode): Promise<void> => {
    const place = waits.length < PARENTS_MAX ? parseMessageId(own) : null;
    const node = known ?? (place && (await reader.node(place)));
    complete &&= node !== null;
    if (place === null || node?.wait == null) return;
    const [problems, waiting] = [[] as TreeWait['problems'], [] as string[]];
    waits.push({ id: own, depth, ...node.wait, queues: [...node.wait.queues], problems });
    for (let [from, total] = [0, 1]; from < total;) {
      const page = (pages += 1) > PAGES_MAX ? null : await reader.children(place, from);
      complete &&= page !== null;
      if (page === null) break;
      for (const { id: child, state, cause, errors } of page.children) {
        const error = errors.at(-1);
        if (state === 'waiting') waiting.push(child);
        else if (PROBLEM_STATES.includes(state) && problems.length < PROBLEMS_MAX)
          problems.push({ id: child, state, cause, error: error === undefined ? null : errorSummary(error) });
      }
      [from, total] = [from + page.children.length, page.total];
    }
    for (const child of waiting) await visit(child, depth + 1);
  };
  await visit(id, 0, root);
  return { parent: root.parent, waits, complete };
}
