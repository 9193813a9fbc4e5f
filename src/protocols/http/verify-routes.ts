/** The routes behind `flotilla partition verify`: start a job, poll it, and cancel it. */
import { METADATA_GROUP } from '../../../raft/index.ts';
import type { GroupId } from '../../../raft/index.ts';
import { METADATA_DIRECTORY } from '../../cluster/metadata-log/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { allGroups, topicGroups, VerifyJob } from '../../partition/index.ts';
import type { HttpAnswer } from '../../platform/ports/index.ts';
import type { ObservedNode } from './observed-node.ts';
import { failure, get, json, onCluster } from './route.ts';
import type { Route, RouteCall } from './route.ts';

const RUNNING_MAX = 4;
const KEPT_MAX = 16;

function groupsOf(image: MetadataImage, query: URLSearchParams): readonly GroupId[] | HttpAnswer {
  const [name, index] = [query.get('topic'), query.get('partition')];
  if (name === null) return index === null ? allGroups(image) : failure(400, 'partition needs a topic');
  const topic = image.topicsByName.get(name);
  const groups = name === METADATA_DIRECTORY ? [METADATA_GROUP] : topic && topicGroups(topic);
  if (groups === undefined) return failure(404, 'no such topic');
  if (index === null) return groups;
  const group = /^\d+$/.test(index) ? groups[Number(index)] : undefined;
  return group === undefined ? failure(404, 'no such partition') : [group];
}

export function verifyRoutes(node: ObservedNode): readonly Route[] {
  const jobs = new Map<string, VerifyJob>();
  let started = 0;
  const start = ({ query }: RouteCall): HttpAnswer => {
    const { ports, incarnation } = node.options;
    const repair = query.get('repair') ?? 'false';
    if (repair !== 'true' && repair !== 'false') return failure(400, 'repair must be true or false');
    const groups = groupsOf(node.image(), query);
    if ('status' in groups) return groups;
    for (const [id, job] of jobs) if (job.isAbandoned || (job.isDone && jobs.size >= KEPT_MAX)) jobs.delete(id);
    if ([...jobs.values()].filter(({ isDone }) => !isDone).length >= RUNNING_MAX)
      return failure(429, `${RUNNING_MAX} verifications are running; retry when one has ended`);
    const id = `${incarnation}-${(started += 1)}`;
    const job = new VerifyJob(
      { rpc: node.rpc, clock: ports.clock, image: () => node.image() },
      groups,
      repair === 'true',
    );
    jobs.set(id, job);
    return json(job.poll(id));
  };
  const poll = (call: RouteCall): HttpAnswer => {
    const job = jobs.get(call.param('id'));
    if (job?.isAbandoned === false) return json(job.poll(call.param('id')));
    return failure(410, 'the verification was cancelled, or the node has restarted; start it again');
  };
  const cancel = (call: RouteCall): HttpAnswer => {
    jobs.get(call.param('id'))?.cancel();
    return json({ cancelled: jobs.delete(call.param('id')) });
  };
  // It loads the disks of all nodes.
  const requires = onCluster('alter');
  return [
    { method: 'POST', path: '/v1/verifications', requires, confirm: 'verify', listsMetadata: true, respond: start },
    get('/v1/verifications/:id', requires, poll),
    { method: 'POST', path: '/v1/verifications/:id/cancel', requires, confirm: 'verify', respond: cancel },
  ];
}
