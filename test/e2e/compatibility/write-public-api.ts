/** `npm run task -- upgrade:api [commit or built directory]`: adds the public API of a build to the snapshot. Never removes a line. */
import { writeFileSync } from 'node:fs';
import { CURRENT_BUILD, resolveBuild } from './builds.ts';
import { API_SNAPSHOT, publicApi, readSnapshot } from './public-api.ts';

const lines = new Set([...readSnapshot(), ...(await publicApi(resolveBuild(process.argv[2] ?? CURRENT_BUILD)))]);
writeFileSync(API_SNAPSHOT, `${[...lines].sort().join('\n')}\n`);
console.log(`wrote ${lines.size} lines to ${API_SNAPSHOT}`);
