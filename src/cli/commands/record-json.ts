/** Reads the lines of `produce --input jsonl`, each of which is one record. */
import { isUtf8 } from 'node:buffer';
import type { OutgoingRecord } from '../../client/index.ts';
import { InvalidInput, recordFromJson } from '../../operations/index.ts';
import { parsed } from '../invalid-data.ts';

export { recordJson } from '../../operations/index.ts';

function parseLine(line: Buffer): unknown {
  if (!isUtf8(line)) throw new InvalidInput('the line is not valid UTF-8');
  try {
    return JSON.parse(line.toString());
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new InvalidInput(`invalid JSON: ${error.message}`);
  }
}

export function parseRecordJson(line: Buffer): Omit<OutgoingRecord, 'topic'> {
  return parsed(
    () => recordFromJson(parseLine(line)),
    'all earlier lines were sent; each line must be a record such as {"key":"k","value":"v"}',
  );
}

/** A line that a queue command printed is sent as a new message: its id, position, time and state are left out. */
export function parseMessageJson(line: Buffer): Omit<OutgoingRecord, 'topic'> {
  return parsed(() => {
    const json = parseLine(line);
    if (typeof json !== 'object' || json === null || !('id' in json && 'offset' in json)) return recordFromJson(json);
    const { key, value, headers } = json as Readonly<Record<string, unknown>>;
    return recordFromJson({ key, value, headers });
  }, 'all earlier lines were sent; a line must be a record such as {"key":"k","value":"v"}; without --input, it is sent as it is');
}
