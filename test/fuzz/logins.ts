/** What a node parses before it knows the client: SASL messages and the Authorization header. No input has the right password. */
import { World } from '../../chaos/sim/index.ts';
import { SimCrypto } from '../../chaos/sim/sim-crypto.ts';
import { assert } from '../../raft/index.ts';
import { emptyImage } from '../../src/cluster/metadata/index.ts';
import { nodeConfig, readSettings } from '../../src/config/index.ts';
import type { HashName } from '../../src/platform/ports/index.ts';
import { checkAuthorization } from '../../src/protocols/http/http-login.ts';
import { saslExchange, Security } from '../../src/security/index.ts';
import type { SaslExchange, SaslMechanism } from '../../src/security/index.ts';
import { once, pick } from './dice.ts';
import { spoilAnywhere } from './mutate.ts';
import { Wrong } from './target.ts';
import type { Case, Target } from './target.ts';

type Step = Awaited<ReturnType<SaslExchange>>;

const FRAGMENTS = [',', '=', '=2C', '=3', '\0', '\u0001', ' ', ':', 'a=', ',p=', ',r=', 'auth=', '__proto__', '\u00E9'];
const CLIENT_FIRST = 'n,,n=alice,r=abc';

/** One iteration, so that the time goes to the parsers. */
class FastCrypto extends SimCrypto {
  override pbkdf2(hash: HashName, password: string, salt: Uint8Array): Promise<Buffer> {
    return super.pbkdf2(hash, password, salt, 1);
  }
}

async function startSecurity(): Promise<Security> {
  const flags = ['node.id=1', 'data.dir=/data', 'bootstrap.user=alice', 'bootstrap.password=in no input'];
  const read = readSettings({ file: null, environment: {}, flags });
  const made = read.kind === 'invalid' ? read : nodeConfig(read);
  assert(made.kind !== 'invalid', () => JSON.stringify(made));
  const image = emptyImage();
  const security = new Security(made.config.security, {
    ports: { ...new World({ seed: 'logins' }).machine('node').ports(), crypto: new FastCrypto('logins') },
    commands: { submit: () => Promise.reject(new Wrong('a login sent a controller command')) },
    image: () => image,
    isCurrent: () => true,
    untilApplied: () => Promise.resolve(true),
  });
  await security.start();
  return security;
}

function loginCase(
  name: string,
  samples: readonly string[],
  check: (security: Security, bytes: Buffer) => Step | Promise<Step>,
): Case {
  let security: Promise<Security> | undefined;
  return {
    name,
    make: (random) => {
      let text = pick(random, samples);
      while (once(random, 2)) {
        const at = random.below(text.length + 1);
        text =
          text.slice(0, at) +
          pick(random, FRAGMENTS).repeat(once(random, 30) ? 20_000 : 1) +
          text.slice(at + random.below(3));
      }
      return once(random, 2) ? spoilAnywhere(random, Buffer.from(text)) : Buffer.from(text);
    },
    run: async (bytes) => {
      security ??= startSecurity();
      const step = await check(await security, bytes);
      if (step.kind === 'authenticated') throw new Wrong(`${step.login.principal} logged in without the password`);
      return step.kind === 'challenge' ? step.kind : step.reason;
    },
  };
}

function firstMessage(mechanism: SaslMechanism, samples: readonly string[]): Case {
  return loginCase(mechanism, samples, (security, bytes) => saslExchange(security, mechanism)(bytes));
}

/** NONCE in the input stands for the server's nonce. */
async function scramFinal(security: Security, bytes: Buffer): Promise<Step> {
  const first = await saslExchange(security, 'SCRAM-SHA-256')(Buffer.from(CLIENT_FIRST));
  if (first.kind !== 'challenge') throw new Wrong('a valid client-first message got no challenge');
  return first.next(
    Buffer.from(bytes.toString('latin1').replace('NONCE', first.reply.slice(2, first.reply.indexOf(','))), 'latin1'),
  );
}

export const logins: Target = {
  name: 'logins',
  about: 'SASL messages of every mechanism, and HTTP Authorization headers',
  share: 4,
  weight: 1,
  hangSeconds: 10,
  cases: [
    firstMessage('PLAIN', ['\0alice\0guess', 'alice\0alice\0guess', 'alice\0bob\0guess']),
    firstMessage('SCRAM-SHA-512', [CLIENT_FIRST, 'y,a=a=2Cb,n=a=2Cb,r=abc,tokenauth=true']),
    firstMessage('OAUTHBEARER', ['n,a=alice,\u0001auth=Bearer e30.e30.\u0001key=value\u0001\u0001']),
    loginCase('SCRAM final', [`c=biws,r=NONCE,p=${'A'.repeat(43)}=`, 'c=biws,r=NONCE,p='], scramFinal),
    loginCase('HTTP', [`Basic ${btoa('alice:guess')}`, 'Bearer e30.e30.'], (security, bytes) =>
      checkAuthorization(security, bytes.toString('latin1')),
    ),
  ],
};
