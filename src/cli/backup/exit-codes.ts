/** The exit code of each kind of failure in a backup or a restore. */
import { asBackupError, BackupError } from '../../backup/index.ts';
import type { BackupErrorKind } from '../../backup/index.ts';
import { isStoreError } from '../../platform/ports/index.ts';
import { CliError, EXIT } from '../exit-code.ts';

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
