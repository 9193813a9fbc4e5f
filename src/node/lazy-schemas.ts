/** Loads the schema registry with the first request for it. Its parsers load in a worker thread. */
import { present } from '../../raft/index.ts';
import type { JobWorker } from '../platform/ports/index.ts';
import { RegistryError } from '../schema/client/index.ts';
import type { SchemaService } from '../schema/client/index.ts';
import type * as Formats from '../schema/formats/index.ts';
import type * as Registry from '../schema/registry/index.ts';
import type { Needs } from './builder-context.ts';

// oxlint-disable flotilla/no-dynamic-import -- the simulator preloads them
const importRegistry = (): Promise<typeof Registry> => import('../schema/registry/index.ts');

// oxlint-disable-next-line flotilla/no-module-state -- it holds code, which simulated nodes may share
let preloaded: { readonly registry: typeof Registry; readonly formats: typeof Formats } | null = null;

/** For the simulator, in which a node has no threads and cannot wait for an import. */
export async function loadSchemaRegistry(): Promise<void> {
  preloaded ??= { registry: await importRegistry(), formats: await import('../schema/formats/index.ts') };
}

function inlineWorker(): JobWorker {
  const run = present(preloaded, 'the preloaded parsers').formats.createJobs();
  return { run: (job) => Promise.resolve({ kind: 'done', value: run(job as Formats.SchemaJob) }) };
}

export function lazySchemas(node: Needs<'security'>): SchemaService {
  const { ports } = node.options;
  let service: SchemaService | null = null;
  const open = async (): Promise<SchemaService> => {
    const { createRegistry, JOB_MS_MAX } = preloaded?.registry ?? (await importRegistry());
    return (service ??= createRegistry({
      ports,
      worker: ports.worker?.('schema-formats.js', JOB_MS_MAX) ?? inlineWorker(),
      security: node.security,
      image: () => node.image(),
      commands: () => node.commands(),
      untilApplied: (applied, timeoutMs) => node.untilApplied(applied, timeoutMs),
    }));
  };
  return {
    serve: (caller, request) =>
      service?.serve(caller, request) ??
      open().then(
        (opened) => opened.serve(caller, request),
        (error: unknown) => {
          ports.log.log('error', 'cannot load the schema registry', { reason: String(error) });
          return new RegistryError(503, 'cannot load the schema registry; see the log of the node').response;
        },
      ),
  };
}
