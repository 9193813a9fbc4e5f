/** Reaches the registry that `flotilla schema import` copies, over HTTP or HTTPS, or reads its file. It follows no redirect. */
import { setTimeout as delay } from 'node:timers/promises';
import { readTextFile } from '../../platform/runtime/index.ts';
import { isRegistryDump, REGISTRY_CONTENT_TYPE } from '../../schema/client/index.ts';
import type { RegistryDump, RegistryRequest, RegistryResponse, RegistryTransport } from '../../schema/client/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { printable } from '../output.ts';

const RESPONSE_BYTES_MAX = 64 << 20;
const FILE_BYTES_MAX = 1 << 20;
const DUMP_BYTES_MAX = 256 << 20;
const RETRY_DELAYS_MS = [1000, 2000, 4000, 8000, 16_000];
const RETRY_AFTER_MS_MAX = 60_000;

type Send = (request: RegistryRequest) => Promise<RegistryResponse & { readonly retryAfter: string }>;
type Wait = (ms: number) => Promise<void>;

export interface SourceOptions {
  readonly from: string;
  readonly fromUser?: string;
  readonly fromPasswordFile?: string;
  readonly fromCa?: string;
}

async function textOf(file: string, what: string): Promise<string> {
  const read = await readTextFile(file, what, FILE_BYTES_MAX);
  if ('problem' in read) throw new CliError(EXIT.config, read.problem);
  return read.text;
}

function checkedUrl({ from, fromUser, fromPasswordFile, fromCa }: SourceOptions): URL {
  const url = URL.canParse(from) ? new URL(from) : null;
  if (url === null || !['http:', 'https:'].includes(url.protocol) || url.search !== '')
    throw new CliError(
      EXIT.usage,
      '--from must be an http or https URL without a query, such as http://registry:8081, or a .json file',
    );
  if (url.username !== '' || url.password !== '')
    throw new CliError(EXIT.usage, '--from must not contain credentials', 'use --from-user and --from-password-file');
  if ((fromUser === undefined) !== (fromPasswordFile === undefined))
    throw new CliError(EXIT.usage, '--from-user and --from-password-file go together');
  if (fromCa !== undefined && url.protocol !== 'https:') throw new CliError(EXIT.usage, '--from-ca needs an https URL');
  return url;
}

async function readDump({ from, fromUser, fromPasswordFile, fromCa }: SourceOptions): Promise<RegistryDump> {
  if ((fromUser ?? fromPasswordFile ?? fromCa) !== undefined)
    throw new CliError(EXIT.usage, '--from-user, --from-password-file and --from-ca need a URL in --from');
  const read = await readTextFile(from, 'schema file', DUMP_BYTES_MAX);
  if ('problem' in read) throw new CliError(EXIT.data, read.problem);
  try {
    const dump: unknown = JSON.parse(read.text);
    if (isRegistryDump(dump)) return dump;
    throw new CliError(EXIT.data, `${from} is not a schemas.json of \`flotilla mirror rescue\`, in format 1`);
  } catch (error) {
    throw error instanceof SyntaxError
      ? new CliError(EXIT.data, printable(`${from} is not valid JSON: ${error.message}`))
      : error;
  }
}

/** `Retry-After` holds seconds or a date (RFC 9110, section 10.2.3). */
export function retrying(send: Send, wait: Wait): RegistryTransport {
  return async (request) => {
    for (const delayMs of RETRY_DELAYS_MS) {
      const { retryAfter, ...response } = await send(request);
      const askedMs = /^\d+$/.test(retryAfter) ? Number(retryAfter) * 1000 : Date.parse(retryAfter) - Date.now();
      if (![429, 503].includes(response.status) || askedMs > RETRY_AFTER_MS_MAX) return response;
      await wait(Math.max(delayMs, askedMs || 0));
    }
    return send(request);
  };
}

export async function sourceRegistry(
  options: SourceOptions,
  timeoutMs: number,
): Promise<RegistryTransport | RegistryDump> {
  if (options.from.endsWith('.json') && !options.from.includes('://')) return readDump(options);
  const { fromUser, fromPasswordFile, fromCa } = options;
  const url = checkedUrl(options);
  const password =
    fromPasswordFile === undefined ? null : (await textOf(fromPasswordFile, 'password file')).replace(/\r?\n$/, '');
  const { request: open } = await (url.protocol === 'https:' ? import('node:https') : import('node:http'));
  const common = {
    headers: { accept: `${REGISTRY_CONTENT_TYPE}, application/json` },
    ...(password !== null && { auth: `${fromUser}:${password}` }),
    ...(fromCa !== undefined && { ca: await textOf(fromCa, 'CA file') }),
  };
  const send: Send = ({ method, target }) =>
    new Promise((resolve, reject) => {
      const fail = (error: Error): void =>
        reject(new CliError(EXIT.unreachable, `cannot read the registry at ${url.origin}: ${error.message}`));
      const path = url.pathname.replace(/\/$/, '') + target;
      const request = open(url, { ...common, method, path, signal: AbortSignal.timeout(timeoutMs) }, (response) => {
        const chunks: Buffer[] = [];
        let bytes = 0;
        response.on('data', (chunk: Buffer) => {
          bytes += chunk.length;
          if (bytes > RESPONSE_BYTES_MAX) request.destroy(new Error(`a response exceeds ${RESPONSE_BYTES_MAX} bytes`));
          else chunks.push(chunk);
        });
        response.on('error', fail);
        response.on('end', () =>
          resolve({
            status: response.statusCode ?? 0,
            body: Buffer.concat(chunks).toString(),
            retryAfter: response.headers['retry-after'] ?? '',
          }),
        );
      });
      request.on('error', fail).end();
    });
  return retrying(send, delay);
}
