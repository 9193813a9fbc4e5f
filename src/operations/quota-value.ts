/** Reads the value of a quota as a user types it: a number, or for a byte rate a size such as 10MB. */
import { sizeOrNull } from '../platform/units/index.ts';
import { InvalidInput } from './invalid-input.ts';

export function quotaValue(key: string, text: string): number {
  const amount = text.replace(/\/s$/, '');
  if (/^\d+(\.\d+)?$/.test(amount)) return Number(amount);
  const isBytes = key.endsWith('_byte_rate');
  const size = isBytes ? sizeOrNull(amount) : null;
  if (size !== null) return size;
  throw new InvalidInput(`${key}: "${text}" is not ${isBytes ? 'a size such as 10MB' : 'a positive number'}`);
}
