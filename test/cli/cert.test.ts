/** `flotilla cert node`: renewal replaces the certificate and nothing that an operator may have changed. */
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { certNode } from '../../src/cli/commands/cert.ts';
import { nodeConfig, plaintextLogins, PROTOCOL_NAMES, readSettings } from '../../src/config/index.ts';

it('renews with the same CA, and says when it keeps settings that differ from the options', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'flotilla-cert-'));
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  onTestFinished(() => {
    write.mockRestore();
    rmSync(dir, { recursive: true });
  });
  const read = (name) => readFileSync(join(dir, 'nodes', 'kafka1', name), 'utf8');
  const issue = async (installDir) => {
    await certNode(['kafka1'], { dir, days: 1, output: 'table', installDir });
    return write.mock.lastCall[0];
  };
  await issue('/a');
  const [ca, first, settings] = ['ca.crt', 'node.pem', 'security.yaml'].map(read);
  const flags = ['node.id=1', 'data.dir=d', 'host=a', `protocols=${PROTOCOL_NAMES.join()}`];
  flags.push(
    ...settings
      .trim()
      .split('\n')
      .map((line) => line.replace(/: "(.*)"/, '=$1')),
  );
  const { config } = nodeConfig(readSettings({ file: null, environment: {}, flags }));
  expect(plaintextLogins(config, ['PLAIN'], true)).toEqual([]);
  expect(await issue('/a')).not.toContain('Kept');
  expect(read('node.pem')).not.toBe(first);
  expect(new X509Certificate(read('node.pem')).verify(new X509Certificate(ca).publicKey)).toBe(true);
  expect(await issue('/b')).toContain(`Kept ${join(dir, 'nodes', 'kafka1', 'security.yaml')}`);
  expect(read('security.yaml')).toBe(settings);
});
