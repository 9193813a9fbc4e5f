// The state machine of a key-value store with compare-and-set and leases. server.js puts it behind HTTP.

export const keyValueMachine = {
  initial: () => ({ entries: new Map(), leases: new Map() }),

  // `timestamp` and `index` are the same on every replica. Date.now() would not be.
  apply(state, command, { timestamp, index }) {
    validate(state, command, timestamp);
    for (const [id, { expires }] of state.leases) if (expires <= timestamp) revoke(state, id);
    const { key, value, lease = null, ttl } = command;
    switch (command.op) {
      case 'put':
      case 'delete': {
        // Compare-and-set: with `ifRevision`, the key must have that revision. An absent key has revision 0.
        const revision = state.entries.get(key)?.revision ?? 0;
        if ((command.ifRevision ?? revision) !== revision) return { ok: false, revision };
        if (command.op === 'delete') return { ok: state.entries.delete(key), revision: 0 };
        state.entries.set(key, { value, revision: index, lease });
        return { ok: true, revision: index };
      }
      case 'grant':
        state.leases.set(index, { ttl, expires: timestamp + ttl });
        return { ok: true, lease: index };
      case 'renew': {
        const held = state.leases.get(lease);
        held.expires = timestamp + held.ttl;
        return { ok: true, lease };
      }
      case 'revoke':
        return { ok: revoke(state, lease), lease };
      default: // a tick only lets leases expire
        return { ok: true };
    }
  },
};

// A throw does not undo changes, so all checks come first.
function validate(state, { op, key, lease = null, ttl }, timestamp) {
  if (!['put', 'delete', 'grant', 'renew', 'revoke', 'tick'].includes(op)) throw new Error(`unknown op ${op}`);
  if ((op === 'put' || op === 'delete') && typeof key !== 'string') throw new Error('key must be a string');
  if (op === 'grant' && !(Number.isSafeInteger(ttl) && ttl > 0))
    throw new Error('ttl must be a positive number of milliseconds');
  if ((op === 'renew' || (op === 'put' && lease !== null)) && !(state.leases.get(lease)?.expires > timestamp))
    throw new Error(`lease ${lease} has expired or never existed`);
}

// Ends a lease and deletes its keys.
function revoke(state, id) {
  if (!state.leases.delete(id)) return false;
  for (const [key, entry] of state.entries) if (entry.lease === id) state.entries.delete(key);
  return true;
}
