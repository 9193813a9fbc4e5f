/**
 * A repository: the backups of one cluster in one store. Everything that it returns has been checked.
 *
 * ```
 *  repository.json   format, cluster id, key id         backups/<id>   manifests, written last
 *  chunks/<xx>/<digest>   batches and metadata          partial/<id>   progress of unfinished backups
 *  damaged/<digest>   marks left by verify              spare/<id>     second copy of a manifest and its metadata
 * ```
 */
import { Buffer } from 'node:buffer';
import { isJsonObject, isName, isWhole, readJson } from '../../storage/index.ts';
import { BackupError, DAMAGE, orFailure } from './backup-error.ts';
import { envelopeFor, openWithChecksum, sealWithChecksum } from './envelope.ts';
import type { BackupCrypto, Encryption, Envelope } from './envelope.ts';
import { isBackupId, isManifest, isPartial, MANIFEST_VERSION } from './manifest.ts';
import type { Blob, Manifest } from './manifest.ts';
import type { BackupStore } from './store.ts';

/** A repository stays at format 1, which older releases read, until it gets a backup that lacks topics or partitions. */
export const REPOSITORY_FORMAT = 2;
export const MANIFEST_BYTES_MAX = 256 * 1024 * 1024;
const DESCRIPTOR = 'repository.json';

export interface RepositoryOptions {
  readonly store: BackupStore;
  readonly crypto: BackupCrypto;
  readonly encryption: Encryption | null;
}

export type ManifestFolder = 'backups' | 'partial' | 'spare';

/** What a restore needs before it reads any log. */
export interface BackupHead {
  readonly manifest: Manifest;
  readonly metadata: Buffer;
}

export const blobKey = (digest: string): string => `chunks/${digest.slice(0, 2)}/${digest}`;

/** Oldest first. */
export async function manifestIds(store: BackupStore, folder: ManifestFolder): Promise<readonly string[]> {
  const names = (await store.list(folder)).map(({ key }) => key.slice(folder.length + 1));
  return names.filter(isBackupId).sort();
}

export class Repository {
  readonly store: BackupStore;
  readonly clusterId: string;
  readonly envelope: Envelope;

  private constructor(store: BackupStore, clusterId: string, envelope: Envelope) {
    this.store = store;
    this.clusterId = clusterId;
    this.envelope = envelope;
  }

  /** Fails if there is no repository, or if the key is wrong or missing. Writes nothing. */
  static async open({ store, crypto, encryption }: RepositoryOptions): Promise<Repository> {
    const stored = await store.get(DESCRIPTOR);
    if (stored === null)
      throw new BackupError(
        'missing',
        `${store.location} is not a backup repository: it has no ${DESCRIPTOR}`,
        'check the location; if only that file is lost, restore with --salvage',
      );
    const { clusterId, keyId } = parseDescriptor(store, stored);
    const envelope = envelopeFor(crypto, encryption);
    if (keyId !== envelope.keyId) throw keyMismatch(store, keyId, envelope.keyId);
    return new Repository(store, clusterId, envelope);
  }

  /** Like `open`, but trusts the newest readable manifest over the descriptor, which has no checksum. */
  static async salvage(options: RepositoryOptions, notice: (text: string) => void): Promise<Repository> {
    const { store, crypto, encryption } = options;
    const opened = await orFailure(Repository.open(options), [...DAMAGE, 'refused', 'denied']);
    const probe = new Repository(store, '', envelopeFor(crypto, encryption));
    for (const folder of ['backups', 'spare'] as const) {
      for (const id of (await probe.ids(folder)).toReversed()) {
        const head = await orFailure(probe.#readHead(id, folder), DAMAGE);
        if (head instanceof BackupError) continue;
        const { clusterId } = head.manifest;
        if (opened instanceof BackupError || opened.clusterId !== clusterId)
          notice(`${DESCRIPTOR} in ${store.location} is missing or damaged; nothing is lost`);
        return new Repository(store, clusterId, probe.envelope);
      }
    }
    if (opened instanceof BackupError) throw opened;
    return opened;
  }

  static async exists(store: BackupStore): Promise<boolean> {
    return (await store.get(DESCRIPTOR)) !== null;
  }

  /** Creates the repository if there is none. Refuses one that belongs to another cluster. */
  static async openFor(clusterId: string, options: RepositoryOptions): Promise<Repository> {
    const { store, crypto, encryption } = options;
    if (!(await Repository.exists(store))) {
      if ((await store.list('backups')).length > 0 || (await store.list('chunks')).length > 0)
        throw new BackupError(
          'refused',
          `${store.location} holds backups/ or chunks/, but no ${DESCRIPTOR}`,
          'use an empty location',
        );
      await new Repository(store, clusterId, envelopeFor(crypto, encryption)).#writeDescriptor(1);
    }
    const repository = await Repository.open(options);
    if (repository.clusterId === clusterId) return repository;
    throw new BackupError(
      'refused',
      `${store.location} holds the backups of cluster ${repository.clusterId}, but this is cluster ${clusterId}`,
      'give each cluster its own location; a restored cluster has a new id',
    );
  }

  /** Oldest first. */
  ids(folder: ManifestFolder = 'backups'): Promise<readonly string[]> {
    return manifestIds(this.store, folder);
  }

  async manifest(id: string, folder: ManifestFolder = 'backups'): Promise<Manifest> {
    const { manifest } = await this.#readHead(id, folder);
    if (manifest.clusterId === this.clusterId) return manifest;
    throw this.#damaged(`${folder}/${id}`, `belongs to another cluster, ${manifest.clusterId}`);
  }

  spare(id: string): Promise<BackupHead> {
    return this.#readHead(id, 'spare');
  }

  /** The metadata is empty except in a spare, where it follows the manifest and a newline. */
  async #readHead(id: string, folder: ManifestFolder): Promise<BackupHead> {
    const key = `${folder}/${id}`;
    const stored = await this.store.get(key);
    if (stored === null)
      throw new BackupError('missing', `${this.store.location} has no backup ${id}`, 'see `flotilla backup list`');
    const contents = openWithChecksum(this.envelope, key, stored);
    if (contents === null) throw this.#damaged(key, 'fails its checksum');
    const length = folder === 'spare' ? contents.indexOf('\n') : contents.length;
    const manifest = length < 0 || length > MANIFEST_BYTES_MAX ? undefined : readJson(contents.subarray(0, length));
    const version = isJsonObject(manifest) ? manifest['version'] : undefined;
    if (isWhole(version) && version > MANIFEST_VERSION)
      throw new BackupError(
        'refused',
        `${key} has manifest version ${version}; this version reads ${MANIFEST_VERSION}`,
        'upgrade Flotilla',
      );
    if (!isManifest(manifest) || manifest.id !== id) throw this.#damaged(key, `is not the manifest of backup ${id}`);
    return { manifest, metadata: contents.subarray(length + 1) };
  }

  #writeDescriptor(format: number): Promise<void> {
    const descriptor = { format, clusterId: this.clusterId, keyId: this.envelope.keyId };
    return this.store.put(DESCRIPTOR, Buffer.from(`${JSON.stringify(descriptor)}\n`));
  }

  /** Makes the backup exist. Returns the bytes written. */
  async commit({ manifest, metadata }: BackupHead): Promise<number> {
    // An older release would take it for complete, and prune the backups that are.
    if (isPartial(manifest) || manifest.excludedTopics?.length) await this.#writeDescriptor(REPOSITORY_FORMAT);
    const spareBytes = await this.writeManifest(manifest, 'spare', [Buffer.from('\n'), metadata]);
    return spareBytes + (await this.writeManifest(manifest, 'backups'));
  }

  /** Returns the size of the stored object. */
  async writeManifest(manifest: Manifest, folder: ManifestFolder, suffix: readonly Buffer[] = []): Promise<number> {
    const key = `${folder}/${manifest.id}`;
    const contents = Buffer.from(JSON.stringify(manifest));
    if (contents.length > MANIFEST_BYTES_MAX)
      throw new BackupError('refused', `the manifest has ${contents.length} bytes; the limit is ${MANIFEST_BYTES_MAX}`);
    const stored = sealWithChecksum(this.envelope, key, Buffer.concat([contents, ...suffix]));
    await this.store.put(key, stored);
    return stored.length;
  }

  /** The contents of a chunk, or of a manifest's `metadata`. */
  async read({ digest, bytes }: Blob): Promise<Buffer> {
    const key = blobKey(digest);
    const stored = await this.store.get(key);
    if (stored === null) throw this.#damaged(key, 'is missing');
    const expected = bytes + this.envelope.overhead;
    if (stored.length !== expected) throw this.#damaged(key, `has ${stored.length} bytes instead of ${expected}`);
    const contents = this.envelope.open(key, stored);
    // Decryption has authenticated the name already.
    if (contents === null || (this.envelope.keyId === null && this.envelope.digest(contents) !== digest))
      throw this.#damaged(key, 'fails its checksum');
    return contents;
  }

  write(digest: string, contents: Buffer): Promise<void> {
    return this.store.put(blobKey(digest), this.envelope.seal(blobKey(digest), contents));
  }

  /** The size before encryption of every stored chunk, by digest. */
  async inventory(): Promise<Map<string, number>> {
    const sizes = new Map<string, number>();
    for (const { key, bytes } of await this.store.list('chunks')) {
      const digest = key.slice(-64);
      if (/^[0-9a-f]{64}$/.test(digest) && key === blobKey(digest)) sizes.set(digest, bytes - this.envelope.overhead);
    }
    return sizes;
  }

  /** Fails unless every blob exists and has the right size. It reads no contents. */
  async requireStored(blobs: readonly Blob[]): Promise<void> {
    const sizes = await this.inventory();
    const bad = blobs.find(({ digest, bytes }) => sizes.get(digest) !== bytes);
    if (bad !== undefined)
      throw this.#damaged(blobKey(bad.digest), sizes.has(bad.digest) ? 'has the wrong size' : 'is missing');
  }

  #damaged(key: string, problem: string): BackupError {
    return new BackupError(
      'damaged',
      `${key} in ${this.store.location} ${problem}`,
      'restore with --salvage to get everything else, or run `flotilla backup verify` to find an intact backup',
    );
  }
}

function parseDescriptor(
  { location }: BackupStore,
  stored: Buffer,
): { readonly clusterId: string; readonly keyId: string | null } {
  const value = readJson(stored);
  const { format, clusterId, keyId } = isJsonObject(value) ? value : ({} as Readonly<Record<string, unknown>>);
  if (isWhole(format) && format > REPOSITORY_FORMAT)
    throw new BackupError(
      'refused',
      `${location} has repository format ${format}; this version reads ${REPOSITORY_FORMAT}`,
      'upgrade Flotilla',
    );
  if ((format === 1 || format === REPOSITORY_FORMAT) && isName(clusterId) && (keyId === null || isName(keyId)))
    return { clusterId, keyId };
  throw new BackupError(
    'damaged',
    `${DESCRIPTOR} in ${location} is damaged`,
    'restore with --salvage; docs/internals/backup.md shows how to write it again',
  );
}

function keyMismatch({ location }: BackupStore, stored: string | null, given: string | null): BackupError {
  if (stored === null)
    return new BackupError('refused', `${location} is not encrypted`, 'omit --key-file, or use a new location');
  if (given === null) return new BackupError('denied', `${location} is encrypted`, 'pass its key with --key-file');
  return new BackupError(
    'denied',
    `wrong key: ${location} is encrypted with key id ${stored}, but the key file has id ${given}`,
  );
}
