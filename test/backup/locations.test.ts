/** Locations, S3 options and key files that the backup commands accept and refuse. Nothing here sends a request. */
import { expect, it } from 'vitest';
import { repositoryPorts } from '../../src/cli/backup/open-repository.ts';
import { flagName } from '../../src/cli/backup/open-store.ts';
import { awsCredentials } from '../../src/platform/runtime/stores/s3-credentials.ts';

const KEYS = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };
const s3Endpoint = 'http://127.0.0.1:1';

it.each([
  [{ to: '' }, KEYS, 'must be a directory or s3://'],
  [{ to: 'gs://bucket' }, KEYS, 'must be a directory or s3://'],
  [{ to: 's3:/bucket' }, KEYS, 'must be a directory or s3://'],
  [{ to: 'folder', s3Endpoint }, KEYS, 'need an s3:// location'],
  [{ to: 's3://', s3Endpoint }, KEYS, 'must be s3://BUCKET/PREFIX'],
  [{ to: 's3://bucket/a/../b', s3Endpoint }, KEYS, 'must be s3://BUCKET/PREFIX'],
  [{ to: 's3://bucket' }, KEYS, 'needs --s3-endpoint'],
  [{ to: 's3://bucket', s3Endpoint: `${s3Endpoint}/bucket` }, KEYS, 'without a path'],
  [{ to: 's3://bucket', s3Endpoint, s3Region: 'a b' }, KEYS, 'is not an S3 region'],
  [{ to: 's3://bucket', s3Endpoint }, {}, 'needs AWS_ACCESS_KEY_ID'],
  [{ to: 'folder', s3Sse: 'AES256' }, KEYS, 'need an s3:// location'],
  [{ to: 's3://bucket', s3Endpoint, s3Addressing: 'virtual' }, KEYS, 'needs an endpoint with a host name'],
  [{ to: 's3://bucket', s3Endpoint, s3Sse: 'AES256', s3SseKmsKeyId: 'k' }, KEYS, 'takes no --s3-sse-kms-key-id'],
  [{ to: 's3://bucket', s3Endpoint, s3SseKmsKeyId: 'a\nb' }, KEYS, 'id, alias or ARN'],
  [{ to: 's3://bucket', s3Endpoint, s3Proxy: 'socks5://127.0.0.1:1' }, KEYS, 'must be an http or https URL'],
  [{ to: 's3://bucket', s3Endpoint, s3Proxy: 'env' }, KEYS, 'needs HTTP_PROXY'],
  [{ to: 'folder', keyFile: import.meta.filename }, {}, 'must hold 32 random bytes'],
  [{ to: 'folder', keyFile: `${import.meta.filename}.missing` }, {}, 'cannot read the key file'],
])('refuses %o', async (flags, environment, cause) => {
  await expect(repositoryPorts(flags, environment)).rejects.toThrow(cause);
});

it('takes the endpoint from the environment, and ignores a final slash', async () => {
  const { store } = await repositoryPorts({ from: 's3://bucket/a/b/' }, { ...KEYS, AWS_ENDPOINT_URL: s3Endpoint });
  expect(store.location).toBe('s3://bucket/a/b');
});

it.each(['ab'.repeat(32), `${'x/'.repeat(21)}y=`])(
  'does not print a key that is given as the key file',
  async (key) => {
    await expect(repositoryPorts({ to: 'backups', keyFile: key }, {})).rejects.toMatchObject({
      message: '--key-file takes the path of a file, not the key itself',
    });
  },
);

it("names the package with AWS's providers if it is missing, and passes on their failure", async () => {
  const missing = (): never => {
    throw Object.assign(new Error('not found'), { code: 'MODULE_NOT_FOUND' });
  };
  expect(() => awsCredentials('test-1', flagName, missing)).toThrow(
    'needs the package @aws-sdk/credential-provider-node',
  );
  const failing = awsCredentials('test-1', flagName, () => ({
    defaultProvider: () => () => Promise.reject(new Error('no role')),
  }));
  await expect(failing()).rejects.toMatchObject({ kind: 'denied', message: 'cannot get AWS credentials: no role' });
});
