/** docs/reference/http-api.md lists every endpoint with its permission. `UPDATE=1` rewrites the table. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { ENDPOINTS } from '../../src/protocols/http/api/index.ts';
import { permissionText } from '../../src/protocols/http/api/openapi.ts';

const PAGE = new URL('../../docs/reference/http-api.md', import.meta.url);
const TABLE = /(?<=\| endpoint \| purpose \| needs \|\n.*\n)[^]*?(?=\n\n)/;

it('docs/reference/http-api.md has every endpoint', () => {
  const rows = ENDPOINTS.map(
    (each) =>
      `| \`${each.method} ${each.path.replace(/:(\w+)/g, '{$1}')}\` | ${each.summary} | ${permissionText(each)} |`,
  ).join('\n');
  if (process.env['UPDATE'] === '1') writeFileSync(PAGE, readFileSync(PAGE, 'utf8').replace(TABLE, rows));
  expect(TABLE.exec(readFileSync(PAGE, 'utf8'))?.[0]).toBe(rows);
});
