/** The exit code of each kind of failure in a backup or a restore. */
import { asBackupError, BackupError } from '../../backup/index.ts';
import type { BackupErrorKind } from '../../backup/index.ts';
import { isStoreError } from '../../platform/ports/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { printable } from '../output.ts';

const PROBLEMS_SHOWN_MAX = 20;

const EXIT_CODES: Readonly<Record<BackupErrorKind, number>> = {
  missing: EXIT.data,
  damaged: EXIT.data,
  refused: EXIT.data,
  denied: EXIT.denied,
  store: EXIT.config,
  temporary: EXIT.temporary,
  interrupted: EXIT.interrupted,
};

export function backupFailure(cause: Error): CliError | null {
  const error = isStoreError(cause) ? asBackupError(cause) : cause;
  return error instanceof BackupError
    ? new CliError(EXIT_CODES[error.kind], error.message, error.next, { cause: error })
    : null;
}

/** The failure of a verification, with its first problems. */
export function damageFound(headline: string, problems: readonly string[], next: string): CliError {
  const more =
    problems.length > PROBLEMS_SHOWN_MAX ? [`and ${problems.length - PROBLEMS_SHOWN_MAX} more; see -o json`] : [];
  const lines = [headline, ...problems.slice(0, PROBLEMS_SHOWN_MAX).map(printable), ...more];
  return new CliError(EXIT.data, lines.join('\n  '), next);
}
