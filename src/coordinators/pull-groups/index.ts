/**
 * Public API of pull groups, whose members divide the partitions among themselves, as RocketMQ's remoting consumers do. Only that
 * protocol loads this module.
 */
export { GroupAdmin } from './admin.ts';
export type { GroupDescription } from './admin.ts';
export { GroupMembers } from './members.ts';
export type { GroupClient } from './members.ts';
export type { MemberDetails, Subscription } from './directory.ts';
export { GroupOffsets } from './offsets.ts';
export { Replies } from './replies.ts';
export { ResetCursor } from './reset-cursor.ts';
export { UserMemory } from './user-memory.ts';
