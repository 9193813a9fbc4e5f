/**
 * Credentials that each node reads from its own `mirror.secrets.dir`. They are read for every connection, so a rotation needs no
 * restart, and a missing file shows as an error of the partitions that this node leads.
 */
import { ClientError, passwordLogin } from '../../client/index.ts';
import type { PasswordMechanism, SaslLogin } from '../../client/index.ts';
import { MIRROR_LIMITS } from '../../cluster/metadata/index.ts';
import type { Network, Ports } from '../../platform/ports/index.ts';
import type { MirrorHost } from '../service.ts';

export class MirrorSecret {
  readonly #node: MirrorHost['options'];
  readonly #name: string;
  readonly #bootstrap: readonly string[];

  constructor(node: MirrorHost['options'], name: string, bootstrap: readonly string[]) {
    this.#node = node;
    this.#name = name;
    this.#bootstrap = bootstrap;
  }

  login(mechanism: PasswordMechanism, user: string): SaslLogin {
    return {
      mechanism,
      authenticate: async (send) => {
        await this.#checkSource();
        const password = (await this.#read('password')).replace(/[\r\n]+$/, '');
        if (!/^[^\0\r\n\uFFFD]+$/.test(password)) throw this.#failure('its password file must hold one line of UTF-8');
        await passwordLogin(this.#node.ports.crypto, mechanism, user, password).authenticate(send);
      },
    };
  }

  /** Dials with TLS and the secret's client certificate, which a mirror that logs in with SASL may lack. */
  network(tlsClient: NonNullable<Ports['tlsClient']>, ca: string, hasLogin: boolean): Network {
    const { disk, network } = this.#node.ports;
    const secured = async (): Promise<Network> => {
      await this.#checkSource();
      const hasCertificate = !hasLogin || (await disk.exists(this.#path('tls.crt')));
      return tlsClient({
        ...(ca !== '' && { ca }),
        ...(hasCertificate && { cert: await this.#read('tls.crt'), key: await this.#read('tls.key') }),
      });
    };
    return {
      listen: (...args) => network.listen(...args),
      connect: (host, port, opened, failed) => {
        let attempt: { cancel(): void } | null = null;
        let isCancelled = false;
        const dial = (tls: Network): void => {
          if (!isCancelled) attempt = tls.connect(host, port, opened, failed);
        };
        secured()
          .then(dial)
          .catch((error: unknown) => {
            if (!isCancelled)
              failed('refused', (error instanceof ClientError ? error : this.#failure(String(error))).message);
          });
        return {
          cancel: () => {
            isCancelled = true;
            attempt?.cancel();
          },
        };
      },
    };
  }

  /** Otherwise, whoever may create a mirror could have the password sent to a server of their own. */
  async #checkSource(): Promise<void> {
    const allowed = (await this.#read('bootstrap')).split(/[\s,]+/);
    const other = this.#bootstrap.find((address) => !allowed.includes(address));
    if (other !== undefined) throw this.#failure(`its bootstrap file does not list ${other}`);
  }

  #path(file: string): string {
    const directory = this.#node.config.mirrorSecretsDirectory ?? null;
    if (directory === null) throw this.#failure('mirror.secrets.dir is not set');
    return `${directory}/${this.#name}/${file}`;
  }

  async #read(file: string): Promise<string> {
    try {
      const bytes = await this.#node.ports.disk.readFile(this.#path(file));
      if (bytes.length > MIRROR_LIMITS.pemLength)
        throw this.#failure(`${file} exceeds ${MIRROR_LIMITS.pemLength} bytes`);
      return new TextDecoder().decode(bytes);
    } catch (error) {
      throw error instanceof ClientError ? error : this.#failure(`cannot read ${this.#path(file)} (${String(error)})`);
    }
  }

  #failure(reason: string): ClientError {
    const message = `node ${this.#node.config.node} cannot use secret ${this.#name}: ${reason}`;
    return new ClientError('refused', message, { code: 'SASL_AUTHENTICATION_FAILED' });
  }
}
