/** The administrative requests of `flotilla log`, and a member's side of them. With TLS, each needs a member's certificate. */
import { isName, isWhole } from '../../../storage/index.ts';
import { hasFields } from '../../replication/rpc/index.ts';
import type { AdminOptions, GroupAdmin, MachineAdmin, MemberStatus } from '../admin/index.ts';
import type { Backups } from '../backup/backup.ts';
import type { BackupPart } from '../backup/save-backup.ts';
import type { RemoteMethod } from './methods.ts';
import type { ClientService } from './service.ts';

export type Change<Target, Result> = RemoteMethod<{ readonly target: Target; readonly timeoutMs: number }, Result>;

function change<Target, Result = void>(name: string, isTarget: (value: unknown) => boolean): Change<Target, Result> {
  return { name, role: 'member', isRepeatable: false, isRequest: hasFields({ target: isTarget, timeoutMs: isWhole }) };
}

function reading<Result>(name: string): RemoteMethod<null, Result> {
  return { name, role: 'member', isRepeatable: true, isRequest: (request) => request === null };
}

const isOptional = (value: unknown): boolean => value === null || isWhole(value);

export const ADMIN = {
  transfer: change<number | null, number>('transfer', isOptional),
  upgrade: { ...change<number | null, number>('upgrade', isOptional), mode: 'machine' },
  addVoter: change<string>('add-voter', isName),
  addLearner: change<string>('add-learner', isName),
  removeVoter: change<number>('remove-voter', isWhole),
  removeLearner: change<number>('remove-learner', isWhole),
  members: reading<{ readonly leader: number | null; readonly members: readonly MemberStatus[] }>('members'),
  backup: reading<BackupPart>('backup'),
} as const;

export function serveAdmin(service: ClientService, admin: GroupAdmin | MachineAdmin, backups: Backups): void {
  const serve = <Target, Result>(
    method: Change<Target, Result>,
    run: (target: Target, options: AdminOptions) => Promise<Result>,
  ): void => service.serve(method, ({ target, timeoutMs }, signal) => run(target, { timeoutMs, signal }));
  serve(ADMIN.transfer, (id, options) => admin.transferLeadership(id ?? undefined, options));
  if ('upgrade' in admin) serve(ADMIN.upgrade, (version, options) => admin.upgrade(version ?? undefined, options));
  serve(ADMIN.addVoter, (member, options) => admin.addVoter(member, options));
  serve(ADMIN.addLearner, (member, options) => admin.addLearner(member, options));
  serve(ADMIN.removeVoter, (id, options) => admin.removeVoter(id, options));
  serve(ADMIN.removeLearner, (id, options) => admin.removeLearner(id, options));
  service.serve(ADMIN.members, () => {
    const { leader, members } = admin.status();
    return { leader, members };
  });
  service.serveStream(ADMIN.backup, (_request, signal) => backups.parts(signal));
}
