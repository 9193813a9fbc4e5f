/**
 * Tells a failure of this host from a rejection of the command. Other replicas would not see the same error, so treating it as
 * the command's result would make them diverge. Anything else that `apply` throws is a rejection: if a `TypeError` stopped the
 * replica, one malformed command would stop all of them, again after every restart.
 */
const HOST_CODES =
  /^(E(IO|NOSPC|DQUOT|ROFS|MFILE|NFILE|NOMEM|BADF|STALE|PIPE|TIMEDOUT|CONN[A-Z]+)|ERR_MEMORY_ALLOCATION_FAILED|LEVEL_(IO_ERROR|CORRUPTION|LOCKED|DATABASE_NOT_OPEN)|SQLITE_(IOERR|FULL|CORRUPT|NOMEM|CANTOPEN|BUSY|LOCKED|READONLY|NOTADB)\w*)$/;
/** The same conditions as `node:sqlite` reports them: the primary result code in `errcode`. */
const SQLITE_HOST_CODES: readonly number[] = [5, 6, 7, 8, 10, 11, 13, 14, 26];
const CAUSES_MAX = 8;

export function isHostError(error: unknown, depth = 0): boolean {
  if (typeof error !== 'object' || error === null || depth > CAUSES_MAX) return false;
  const { code, syscall, errcode, message, cause, errors } = error as Readonly<Record<string, unknown>>;
  if (typeof syscall === 'string' || (typeof code === 'string' && HOST_CODES.test(code))) return true;
  if (code === 'ERR_SQLITE_ERROR' && SQLITE_HOST_CODES.includes(Number(errcode) & 0xff)) return true;
  if (message === 'Array buffer allocation failed') return true;
  return [cause, ...(Array.isArray(errors) ? (errors as unknown[]) : [])].some((inner) =>
    isHostError(inner, depth + 1),
  );
}
