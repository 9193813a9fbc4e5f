// The types of machine.js.
export interface State {
  readonly entries: Map<string, { readonly value: unknown; readonly revision: number; readonly lease: number | null }>;
  readonly leases: Map<number, { readonly ttl: number; expires: number }>;
}

export type Command =
  | { op: 'put'; key: string; value: unknown; lease?: number; ifRevision?: number }
  | { op: 'delete'; key: string; ifRevision?: number }
  | { op: 'grant'; ttl: number }
  | { op: 'renew' | 'revoke'; lease: number }
  | { op: 'tick' };

export interface Result {
  readonly ok: boolean;
  readonly revision?: number;
  readonly lease?: number;
}

export const keyValueMachine: {
  initial(): State;
  apply(state: State, command: Command, context: { timestamp: number; index: number }): Result;
};
