/** Says what a change will delete, fail or stop, as the HTTP API computes it. A preview that fails does not hold up the change. */
import type { Static } from 'typebox';
import { millis } from '../../../raft/index.ts';
import { ClientError, importingTopics } from '../../client/index.ts';
import type * as Schemas from '../../protocols/http/api/schemas/index.ts';
import { apiPath } from '../admin-servers.ts';
import type { ApiQuery } from '../admin-servers.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, cliErrorOf, EXIT } from '../exit-code.ts';
import { printable } from '../output.ts';

type Preview = Static<typeof Schemas.Preview>;

export interface DryRun {
  readonly dryRun?: boolean;
}

export interface PreviewRequest extends DryRun {
  /** Below `/preview`. */
  readonly path: readonly string[];
  readonly query?: ApiQuery;
  readonly body?: object;
}

/** The node responds within 4 s. */
const WAIT_MS = millis(6000);

async function fetchPreview(
  { access }: CliContext,
  { path, query, body }: PreviewRequest,
): Promise<Preview | CliError> {
  const late = Promise.withResolvers<CliError>();
  const timer = access.kafka.ports.clock.setTimer(WAIT_MS, () =>
    late.resolve(new CliError(EXIT.temporary, 'the admin server did not respond in time')),
  );
  try {
    const asked = access.api('POST', apiPath(['preview', ...path], query), JSON.stringify(body)) as Promise<Preview>;
    return await Promise.race([asked, late.promise]);
  } catch (error) {
    if (error instanceof CliError) return error;
    if (error instanceof ClientError) return cliErrorOf(error);
    throw error;
  } finally {
    timer.cancel();
  }
}

/** Only the HTTP API refuses the changes to groups that a mirror would undo, so the command must not go on through the Kafka port. */
function isUndoneByMirror({ cause }: CliError): boolean {
  return (cause as { readonly mirror?: string } | undefined)?.mirror !== undefined;
}

function warn(context: CliContext, text: string): void {
  context.note(printable(`flotilla: warning: ${text}`));
}

function showPreview(context: CliContext, { effects, unknown }: Preview): Promise<void> {
  const lines = [...effects.map(({ text }) => `this ${text}`), ...unknown.map((text) => `not known: ${text}`)];
  return show(context, {
    value: { dryRun: true, effects, unknown },
    items: effects,
    table: () => [...lines.map((line) => printable(line)), 'dry run: nothing was changed'].join('\n'),
  });
}

/** Warns of the effects that the command does not name itself, and makes the change. A dry run shows all effects instead. */
export async function previewed(
  context: CliContext,
  request: PreviewRequest,
  change: () => Promise<void>,
): Promise<void> {
  const preview = await fetchPreview(context, request);
  if (request.dryRun === true) {
    if (preview instanceof CliError) throw preview;
    return showPreview(context, preview);
  }
  if (preview instanceof CliError && isUndoneByMirror(preview)) throw preview;
  const unchecked = (text: string): void => warn(context, `the effects of this change were not checked: ${text}`);
  if (!(preview instanceof CliError)) {
    for (const { text, indirect } of preview.effects) if (indirect) warn(context, `this ${text}`);
    for (const text of preview.unknown) unchecked(text);
  }
  await change();
  // A change that is refused has said why itself.
  if (preview instanceof CliError) unchecked(preview.message);
}

/** For a change of the group's offsets in these topics. */
export async function refuseIfMirrored(context: CliContext, group: string, topics: readonly string[]): Promise<void> {
  const copies = (await importingTopics(context.access.kafka)).filter(({ owner }) => owner.kind === 'mirror');
  const mirrored = copies.map(({ topic }) => topic).filter((topic) => topics.includes(topic));
  if (mirrored.length === 0) return;
  const preview = await fetchPreview(context, { path: ['groups', group, 'offsets'], body: { topics: mirrored } });
  if (!(preview instanceof CliError)) return preview.unknown.forEach((text) => warn(context, `not known: ${text}`));
  if (isUndoneByMirror(preview)) throw preview;
  warn(context, `not known: whether a mirror undoes this: ${preview.message}`);
}
