/** The gate for commands that come as JSON from other nodes: is this value a command, whole and well-typed? */
import * as is from './shapes.ts';
import { COMMANDS } from './table.ts';

const COMMAND = is.union(
  Object.fromEntries(
    Object.entries(COMMANDS).flatMap(([kind, entry]) =>
      entry.sender === 'controller' || entry.fields === 'protobuf' ? [] : [[kind, is.object(entry.fields())]],
    ),
  ),
);

/** Null when `value` is a `JsonCommand`; else what is wrong and where. */
export function invalidCommand(value: unknown): string | null {
  return COMMAND(value, 'command');
}
