/** `flotilla definitions export` and `import`, through the HTTP API. */
import type { Static } from 'typebox';
import { readTextFile } from '../../platform/runtime/index.ts';
import type * as Schemas from '../../protocols/http/api/schemas/index.ts';
import { apiPath } from '../admin-servers.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { asTyped, printable, table } from '../output.ts';
import { previewed } from './preview.ts';

/** The largest body that the API takes. */
const FILE_BYTES_MAX = 4 << 20;

type Imported = Static<typeof Schemas.Imported>;

interface ImportOptions {
  readonly dryRun?: boolean;
  readonly users?: boolean;
  readonly parameters?: boolean;
  readonly acls?: boolean;
  readonly vhost?: string;
}

export async function exportDefinitions(
  context: CliContext,
  { schedules }: { readonly schedules?: boolean } = {},
): Promise<void> {
  const value = (await context.access.api(
    'GET',
    apiPath(['definitions'], schedules === false ? { schedules: 'false' } : {}),
  )) as Static<typeof Schemas.Definitions>;
  for (const { topic, reason } of value.omittedSchedules ?? [])
    context.note(printable(`flotilla: warning: the export lacks any schedules of ${topic}: ${reason}`));
  await show(context, { value, isVerbatim: true, table: () => JSON.stringify(value, null, 2) });
}

function importTable({ dryRun, results }: Imported): string {
  const outcomes = results.map(({ action, error }) => (error === null ? action : 'error'));
  const rows = results.map(({ kind, name, changes, error }, index) => [
    outcomes[index] ?? '',
    kind,
    name,
    asTyped(error ?? changes.join('; ')),
  ]);
  const count = (outcome: string): number => outcomes.filter((each) => each === outcome).length;
  const [create, update] = dryRun ? ['to create', 'to update'] : ['created', 'updated'];
  const words = { create, update, unchanged: 'unchanged', skip: 'skipped', error: 'failed' };
  const summary = Object.entries(words)
    .map(([outcome, word]) => `${count(outcome)} ${word}`)
    .join(', ');
  const shown = rows.filter(([outcome]) => outcome !== 'unchanged');
  return shown.length === 0
    ? summary
    : `${table(['action', 'kind', 'name', 'details'], shown, { wrap: ['details'] })}\n\n${summary}`;
}

const showImport = (context: CliContext, imported: Imported): Promise<void> =>
  show(context, { value: imported, items: imported.results, table: () => importTable(imported) });

/** The file as these options import it. Null if it is no JSON, which the import reports. */
function previewBody(
  text: string,
  { acls, vhost }: { acls: boolean | undefined; vhost: string | undefined },
): object | null {
  try {
    const file = JSON.parse(text) as object;
    return {
      ...file,
      ...(acls === false && { acls: undefined }),
      ...(vhost !== undefined && { original_vhost_name: vhost }),
    };
  } catch {
    return null;
  }
}

export async function importDefinitions(
  context: CliContext,
  name: string,
  { dryRun, users, parameters, acls, vhost }: ImportOptions,
): Promise<number> {
  const file = await readTextFile(name, 'definitions file', FILE_BYTES_MAX);
  if ('problem' in file) throw new CliError(EXIT.data, file.problem);
  if (file.text.trim() === '') throw new CliError(EXIT.data, `${name} is empty`);
  let exitCode: number = EXIT.ok;
  const apply = async (): Promise<void> => {
    const imported = (await context.access.api(
      'POST',
      apiPath(['definitions'], { dryRun, users, parameters, vhost, ...(acls === false && { acls: 'false' }) }),
      file.text,
    )) as Imported;
    await showImport(context, imported);
    if (imported.results.some(({ error }) => error !== null)) exitCode = EXIT.data;
  };
  const body = previewBody(file.text, { acls, vhost });
  try {
    // A dry run has its own output, so it gets the same warnings as the import.
    await (body === null ? apply() : previewed(context, { path: ['definitions'], query: { parameters }, body }, apply));
    return exitCode;
  } catch (error) {
    if (!(error instanceof CliError) || error.exitCode !== EXIT.data) throw error;
    const response = error.cause as Partial<Imported> | undefined;
    if (response?.results !== undefined) await showImport(context, response as Imported);
    throw new CliError(EXIT.data, `${name}: ${error.message.replace(/^the body /, 'the file ')}`);
  }
}
