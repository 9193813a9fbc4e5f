// The state machine of a key-value store with compare-and-set and leases. server.js puts it behind HTTP.

export const keyValueMachine = {
  initial: () => ({ entries: new Map(), leases: new Map() }),

  // `timestamp` and `index` are the same on every replica. Date.now() would not be.
  apply(state, command, { timestamp, index }) {
    for (const [id, { expires }] of state.leases) if (expires <= timestamp) revoke(state, id);
    const { key, value, lease = null, ttl } = command;
    switch (command.op) {
      case 'put':
      case 'delete': {
        if (typeof key !== 'string') throw new Error('key must be a string');
        // Compare-and-set: with `ifRevision`, the key must have that revision. An absent key has revision 0.
        const revision = state.entries.get(key)?.revision ?? 0;
        if ((command.ifRevision ?? revision) !== revision) return { ok: false, revision };
        if (command.op === 'delete') return { ok: state.entries.delete(key), revision: 0 };
        if (lease !== null) leaseOf(state, lease);
        state.entries.set(key, { value, revision: index, lease });
        return { ok: true, revision: index };
      }
      case 'grant':
        if (!Number.isSafeInteger(ttl) || ttl <= 0) throw new Error('ttl must be a positive number of milliseconds');
        state.leases.set(index, { ttl, expires: timestamp + ttl });
        return { ok: true, lease: index };
      case 'renew': {
        const held = leaseOf(state, lease);
        held.expires = timestamp + held.ttl;
        return { ok: true, lease };
      }
      case 'revoke':
        return { ok: revoke(state, lease), lease };
      case 'tick': // only lets leases expire
        return { ok: true };
      default:
        throw new Error(`unknown op ${command.op}`);
    }
  },
};

function leaseOf(state, id) {
  const lease = state.leases.get(id);
  if (lease === undefined) throw new Error(`lease ${id} has expired or never existed`);
  return lease;
}

// Ends a lease and deletes its keys.
function revoke(state, id) {
  if (!state.leases.delete(id)) return false;
  for (const [key, entry] of state.entries) if (entry.lease === id) state.entries.delete(key);
  return true;
}
