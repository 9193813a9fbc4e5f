/** Generates a request for any API from its schema. It names topic `t`, group `g` and transactional id `x`. */
import { API_TABLE, ZERO_UUID } from '../../src/kafka-wire/index.ts';

const BY_TYPE = { bool: false, uuid: ZERO_UUID, bytes: new Uint8Array(), records: null };
const BY_NAME = { timeoutMs: 1000, replicaId: -1, validateOnly: true, allowAutoTopicCreation: false };

function scalar(name, type) {
  if (type !== 'string') return type in BY_TYPE ? BY_TYPE[type] : 0;
  if (/transactionalId/i.test(name)) return 'x';
  return /group|key/i.test(name) ? 'g' : 't';
}

function sample(fields, values) {
  const entries = Object.entries(fields).map(([name, field]) => {
    const [line, inner] = [field].flat();
    if (name in values) return [name, values[name]];
    if (line.includes('=')) return [name, undefined];
    const value = inner === undefined ? scalar(name, /^\w+/.exec(line)[0]) : sample(inner, values);
    return [name, line.includes('[]') ? [value] : value];
  });
  return Object.fromEntries(entries);
}

/** @param values replace the fields of these names, at any depth */
export function sampleRequest(api, values = {}) {
  return sample(API_TABLE[api].schema.request, { ...BY_NAME, ...(api === 'produce' && { acks: 1 }), ...values });
}
