/** Reads and validates certificate, key and CA files, and reloads them when they change. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import type { LogSink, TlsFiles } from '../ports/index.ts';
import { describeTlsError } from './socket-security.ts';
import { readTextFile } from './text-file.ts';

/** A certificate, key or CA file cannot be used. */
export class TlsFileError extends Error {
  override readonly name = 'TlsFileError';
}

/** PEM texts, under the names that node:tls uses. */
export interface Credentials {
  readonly cert: string;
  readonly key: string;
  readonly passphrase?: string;
  readonly ca?: string;
}

const DAY_MS = 86_400_000;

async function read(path: string, what: string): Promise<string> {
  const file = await readTextFile(path, what);
  if ('problem' in file)
    throw new TlsFileError(
      file.isBinary === true ? `the ${what} ${path} is not PEM text; convert it to PEM` : file.problem,
    );
  return file.text;
}

function parsed<T>(problem: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw new TlsFileError(`${problem} (${describeTlsError(error)})`, { cause: error });
  }
}

/** node:tls would silently stop at the first damaged certificate of a bundle. */
export async function readCa(path: string): Promise<string> {
  const text = await read(path, 'CA file');
  const blocks = text.split(/(?=-----BEGIN CERTIFICATE)/).filter((block) => block.startsWith('-----BEGIN CERTIFICATE'));
  for (const block of blocks.length === 0 ? [text] : blocks)
    parsed(`the CA file ${path} is not a list of PEM certificates`, () => new X509Certificate(block));
  return text;
}

/** Rejects with {@link TlsFileError}. Returns `known` itself if the files still hold it. */
export async function readCredentials(files: TlsFiles, known?: Credentials): Promise<Credentials> {
  const credentials: Credentials = {
    cert: await read(files.certificate, 'certificate file'),
    key: await read(files.key, 'key file'),
    ...(files.keyPassword !== null && {
      passphrase: (await read(files.keyPassword, 'key password file')).replace(/\n$/, ''),
    }),
    ...(files.ca !== null && { ca: await read(files.ca, 'CA file') }),
  };
  if (known !== undefined && JSON.stringify(credentials) === JSON.stringify(known)) return known;
  const { cert, key, passphrase = '' } = credentials;
  const certificate = parsed(`${files.certificate} has no PEM certificate`, () => new X509Certificate(cert));
  const privateKey = parsed(`${files.key} has no PEM private key, or its password is wrong`, () =>
    createPrivateKey({ key, passphrase }),
  );
  if (!certificate.checkPrivateKey(privateKey))
    throw new TlsFileError(`the key ${files.key} does not match the certificate ${files.certificate}`);
  if (Date.parse(certificate.validTo) < Date.now())
    throw new TlsFileError(`the certificate ${files.certificate} expired on ${certificate.validTo}; renew it`);
  if (Date.parse(certificate.validFrom) > Date.now())
    throw new TlsFileError(
      `the certificate ${files.certificate} is not valid before ${certificate.validFrom}; check the clock`,
    );
  parsed(`cannot use the certificate ${files.certificate}`, () => createSecureContext(credentials));
  return files.ca === null ? credentials : { ...credentials, ca: await readCa(files.ca) };
}

/** Compares contents on a timer: file watches miss the symlink swap with which Kubernetes updates a Secret. */
export class ReloadingCredentials {
  current: Credentials;
  readonly #files: TlsFiles;
  readonly #log: LogSink;
  #timer: NodeJS.Timeout | null;
  #failure: string | null = null;
  #warnedAt = 0;

  constructor(files: TlsFiles, initial: Credentials, intervalMs: number, log: LogSink) {
    this.current = initial;
    this.#files = files;
    this.#log = log;
    this.#timer = setTimeout(() => void this.#reload(), intervalMs).unref();
    this.#warnOfExpiry();
  }

  get files(): TlsFiles {
    return this.#files;
  }

  close(): void {
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
  }

  async #reload(): Promise<void> {
    try {
      const next = await readCredentials(this.#files, this.current);
      if (next !== this.current)
        this.#log.log('info', 'TLS certificate reloaded', {
          file: this.#files.certificate,
          expires: new X509Certificate(next.cert).validTo,
        });
      this.current = next;
      this.#failure = null;
    } catch (error) {
      if (!(error instanceof TlsFileError)) throw error;
      if (error.message !== this.#failure)
        this.#log.log('warn', 'TLS reload failed; the previous certificate stays in use', { reason: error.message });
      this.#failure = error.message;
    }
    this.#warnOfExpiry();
    this.#timer?.refresh();
  }

  /** Daily, from the last tenth of the certificate's lifetime on. */
  #warnOfExpiry(): void {
    const { validFrom, validTo } = new X509Certificate(this.current.cert);
    const [start, end, now] = [Date.parse(validFrom), Date.parse(validTo), Date.now()];
    if (end - now > (end - start) / 10 || now - this.#warnedAt < DAY_MS) return;
    this.#warnedAt = now;
    this.#log.log('warn', 'TLS certificate needs renewal', { file: this.#files.certificate, expires: validTo });
  }
}
