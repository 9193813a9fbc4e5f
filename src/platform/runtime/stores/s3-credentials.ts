/** The credentials for S3: keys in the environment, or AWS's own providers, which are loaded only when an option asks for them. */
import { createRequire } from 'node:module';
import { StoreError } from '../../ports/index.ts';
import type { Environment, OptionName } from '../../store-settings/index.ts';

export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/** Asked before each request, because the credentials of a role expire. */
export type CredentialSource = (options?: { readonly forceRefresh: boolean }) => Promise<S3Credentials>;

interface Providers {
  defaultProvider(options: { readonly clientConfig: { readonly region: string } }): CredentialSource;
}

const PROVIDERS = '@aws-sdk/credential-provider-node';

export function environmentCredentials(
  location: string,
  environment: Environment,
  named: OptionName,
): CredentialSource {
  const [accessKeyId, secretAccessKey, sessionToken] = [
    'AWS_ACCESS_KEY_ID',
    'AWS_SECRET_ACCESS_KEY',
    'AWS_SESSION_TOKEN',
  ].map((name) => environment[name]?.trim());
  if (!accessKeyId || !secretAccessKey)
    throw new StoreError(
      'misconfigured',
      `${location} needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`,
      `for a role or a profile, use ${named('credentials', 'aws')}`,
    );
  return () => Promise.resolve({ accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) });
}

/** The provider caches and renews the credentials. */
export function awsCredentials(
  region: string,
  named: OptionName,
  load: (name: string) => unknown = createRequire(import.meta.url),
): CredentialSource {
  let providers: Providers;
  try {
    providers = load(PROVIDERS) as Providers;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
    throw new StoreError(
      'misconfigured',
      `${named('credentials', 'aws')} needs the package ${PROVIDERS}`,
      `install it beside flotilla: npm install [--global] ${PROVIDERS}`,
    );
  }
  const provider = providers.defaultProvider({ clientConfig: { region } });
  return (options) =>
    provider(options).catch((error: Error) => {
      throw new StoreError('denied', `cannot get AWS credentials: ${error.message}`, 'check the role, or AWS_PROFILE', {
        cause: error,
      });
    });
}
