/** Reads a backup's key file, and implements the `Cipher` port with node:crypto. */
import { createCipheriv, createDecipheriv } from 'node:crypto';
import type { Cipher, Encryption } from '../../backup/index.ts';
import { readTextFile } from '../../platform/runtime/index.ts';
import { CliError, EXIT } from '../exit-code.ts';

const NONCE = Buffer.alloc(12);
const TAG_BYTES = 16;

export const AES_GCM: Cipher = {
  encrypt(key, contents) {
    const cipher = createCipheriv('aes-256-gcm', key, NONCE);
    return [cipher.update(contents), cipher.final(), cipher.getAuthTag()];
  },
  decrypt(key, sealed) {
    const decipher = createDecipheriv('aes-256-gcm', key, NONCE, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    const contents = decipher.update(sealed.subarray(0, -TAG_BYTES));
    try {
      decipher.final();
      return contents;
    } catch {
      // The tag does not match.
      return null;
    }
  },
};

function parseKey(text: string): Buffer | null {
  if (/^[\da-f]{64}$/i.test(text)) return Buffer.from(text, 'hex');
  return /^[\w+/-]{43}=$/.test(text) ? Buffer.from(text, 'base64') : null;
}

/** The file holds 32 bytes in hex or base64. Passphrases are refused, because keys are not stretched. */
export async function readKeyFile(path: string): Promise<Encryption> {
  const next = 'create a key with: (umask 077; openssl rand -hex 32 > backup.key)';
  const file = await readTextFile(path, 'key file');
  if ('problem' in file && parseKey(path) !== null)
    throw new CliError(EXIT.config, '--key-file takes the path of a file, not the key itself');
  if ('problem' in file && file.isBinary !== true) throw new CliError(EXIT.config, file.problem);
  const key = 'text' in file ? parseKey(file.text.trim()) : null;
  if (key !== null) return { key, cipher: AES_GCM };
  throw new CliError(EXIT.config, `the key file ${path} must hold 32 random bytes in hex or base64`, next);
}
