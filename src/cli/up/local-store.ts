/** `up --remote-storage`: a directory on this machine as the store of tiered topics. */
import { mkdir } from 'node:fs/promises';
import { absolutePath } from '../../platform/runtime/index.ts';
import { CliError, EXIT } from '../exit-code.ts';

const SETTING = 'remote.storage.location';

/** Creates the directory, which a node never does, and returns the setting that names it. */
export async function localStore(directory: string, settings: readonly string[]): Promise<string> {
  if (directory === '' || /^([a-z][a-z\d+.-]*:\/\/|s3:)/i.test(directory))
    throw new CliError(
      EXIT.usage,
      '--remote-storage takes a directory',
      `for a bucket, pass --config ${SETTING}=s3://BUCKET/PREFIX`,
    );
  if (settings.some((setting) => setting.startsWith(`${SETTING}=`)))
    throw new CliError(EXIT.usage, `--remote-storage and --config ${SETTING} cannot be used together`);
  const path = absolutePath(directory);
  await mkdir(path, { recursive: true, mode: 0o700 });
  return `${SETTING}=${path}`;
}
