/**
 * Creates the user of `bootstrap.user` in the metadata, once in the life of the cluster.
 *
 * Until the node sees that record it accepts the configured password itself. An operator can therefore log in to a
 * node that finds no controller, or whose cluster is below the floor.
 */
import { millis } from '../../raft/index.ts';
import type { CommandPort } from '../cluster/controller/index.ts';
import { SCRAM_ITERATIONS, SCRAM_MECHANISMS } from '../cluster/metadata/index.ts';
import type { MetadataImage, ScramCredential } from '../cluster/metadata/index.ts';
import { FLOOR_LEVEL } from '../platform/feature-level/index.ts';
import type { Ports, Timer } from '../platform/ports/index.ts';
import { credentialOf, saltPassword } from './scram-keys.ts';

export interface BootstrapSettings {
  readonly name: string;
  readonly password: string;
}

export interface BootstrapOptions {
  readonly ports: Pick<Ports, 'clock' | 'crypto' | 'log'>;
  readonly commands: CommandPort;
  readonly image: () => MetadataImage;
}

const RETRY = millis(1000);

export class BootstrapUser {
  readonly #settings: BootstrapSettings;
  readonly #options: BootstrapOptions;
  readonly #credentials: ScramCredential[] = [];
  #retry: Timer | null = null;
  #running = false;

  constructor(settings: BootstrapSettings, options: BootstrapOptions) {
    this.#settings = settings;
    this.#options = options;
  }

  async start(): Promise<void> {
    const { crypto } = this.#options.ports;
    for (const mechanism of SCRAM_MECHANISMS) {
      const salted = await saltPassword(crypto, mechanism, this.#settings.password, SCRAM_ITERATIONS.min);
      this.#credentials.push(credentialOf(crypto, salted));
    }
    this.#running = true;
  }

  stop(): void {
    this.#running = false;
    this.#retry?.cancel();
  }

  /** Whether the user can be created and has not been. */
  isPending(): boolean {
    return this.#options.image().featureLevel >= FLOOR_LEVEL && !this.#isCreated();
  }

  credentialsOf(name: string): readonly ScramCredential[] {
    return name === this.#settings.name && !this.#isCreated() ? this.#credentials : [];
  }

  /** Repeats the command until its record is applied here. */
  createIfPending(): void {
    if (!this.#running || this.#retry !== null || !this.isPending()) return;
    const { commands, ports } = this.#options;
    const { name } = this.#settings;
    this.#retry = ports.clock.setTimer(RETRY, () => {
      this.#retry = null;
      this.createIfPending();
    });
    ports.log.log('info', 'creating the bootstrap user', { audit: 'change', user: name });
    // Not from within the application of an image: the controller may be this node.
    ports.clock.defer(
      () =>
        void commands.submit(
          { kind: 'alter-users', users: [{ name, set: this.#credentials, remove: [] }], bootstrap: true },
          RETRY,
        ),
    );
  }

  #isCreated(): boolean {
    return this.#options.image().security.bootstrapped.includes(this.#settings.name);
  }
}
