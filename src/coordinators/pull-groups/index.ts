/**
 * Public API of pull groups, whose members divide the partitions among themselves, as RocketMQ's remoting consumers do. Only that
 * protocol loads this module.
 */
export { GroupMembers } from './members.ts';
export type { GroupClient } from './members.ts';
export type { Subscription } from './directory.ts';
export { GroupOffsets } from './offsets.ts';
export { Replies } from './replies.ts';
export { UserMemory } from './user-memory.ts';
