/** The result of one check of `flotilla doctor`. Part of the JSON contract. */
export interface Finding {
  readonly check: string;
  readonly severity: 'ok' | 'warning' | 'error';
  /** Null: it concerns the cluster. */
  readonly node: number | null;
  /** Only in the check `peers`: the node that `node` has no connection to. */
  readonly peer?: number;
  readonly message: string;
  /** Null when `ok`. */
  readonly fix: string | null;
}

export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** The finding of a check that could not get its facts. */
export function unchecked(check: string, subject: string, reason: string): Finding {
  const fix = 'fix the other problems, or raise --timeout';
  return { check, severity: 'warning', node: null, message: `cannot check ${subject}: ${reason}`, fix };
}
