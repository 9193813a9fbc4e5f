/** Errors as RabbitMQ's management API reports them: a status and `{"error", "reason"}`. */
import type { ApiError } from '../api/api-error.ts';

export class ManagementError extends Error {
  override readonly name = 'ManagementError';
  readonly status: number;
  /** The response's `error`. The message is its `reason`. */
  readonly error: string;

  constructor(status: number, error: string, reason: string) {
    super(reason);
    this.status = status;
    this.error = error;
  }
}

export function badRequest(reason: string): ManagementError {
  return new ManagementError(400, 'bad_request', reason);
}

/** RabbitMQ uses 401 for a missing permission too. */
export function notAuthorised(reason: string): ManagementError {
  return new ManagementError(401, 'not_authorised', reason);
}

/** Without a reason, it is the response for a path that names nothing. */
export function notFound(reason?: string): ManagementError {
  return new ManagementError(404, reason === undefined ? 'Object Not Found' : 'not_found', reason ?? 'Not Found');
}

/** Not 404, which tools read as "deleted". */
export function unsupported(what: string): ManagementError {
  return new ManagementError(501, 'not_implemented', `Flotilla does not support ${what}`);
}

export function unavailable(reason: string): ManagementError {
  return new ManagementError(503, 'service_unavailable', reason);
}

/** RabbitMQ's counterpart of an error of `/api/v1`. */
export function managementErrorOf({ status, message }: Pick<ApiError, 'status' | 'message'>): ManagementError {
  if (status === 401 || status === 403) return notAuthorised(message);
  if (status === 404) return notFound(message);
  if (status === 500) return new ManagementError(500, 'internal_server_error', message);
  return status > 500 ? unavailable(message) : badRequest(message);
}
