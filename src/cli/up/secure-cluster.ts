/** Prepares the files of `up --secure`. Node certificates are issued at each start, so they follow the host and do not run out. */
import { join } from 'node:path';
import { securityDirectoryOf } from '../certificates/secure-settings.ts';
import {
  nodeRequest,
  openAuthority,
  writeAdminFiles,
  writeCertificate,
  missingPasswordNotes,
} from '../certificates/security-directory.ts';
import type { LocalCluster } from '../local-cluster.ts';

const CERTIFICATE_DAYS = 825;

export const securityNotes = (dataDir: string): readonly string[] => missingPasswordNotes(securityDirectoryOf(dataDir));

export async function writeSecurityFiles(dataDir: string, { host, nodes }: LocalCluster): Promise<void> {
  const directory = securityDirectoryOf(dataDir);
  const authority = await openAuthority(directory, 'create');
  for (const { id } of nodes)
    await writeCertificate(join(directory, `node-${id}.pem`), authority, nodeRequest([host], CERTIFICATE_DAYS));
  await writeAdminFiles(directory);
}
