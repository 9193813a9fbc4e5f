/** The injection tokens. They are strings, so the CommonJS and ES module builds agree on them. */
import { text } from '../api/arguments.ts';

export function getClientToken(configKey = 'default'): string {
  return `FlotillaClient_${text('configKey', configKey)}`;
}

export function getQueueToken(name: string): string {
  return `FlotillaQueue_${text('name', name)}`;
}
