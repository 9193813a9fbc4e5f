/** Loads the schema registry and its parsers with the first request for it. */
import type { NodeServices } from '../protocols/index.ts';
import { RegistryError } from '../schema/client/index.ts';
import type { SchemaService } from '../schema/client/index.ts';
import type * as Registry from '../schema/registry/index.ts';

// oxlint-disable-next-line flotilla/no-module-state -- it holds code, which simulated nodes may share
let loaded: typeof Registry | null = null;

/** The simulator calls it first, because a node cannot wait for an import there. */
export async function loadSchemaRegistry(): Promise<typeof Registry> {
  // oxlint-disable-next-line flotilla/no-dynamic-import -- the simulator preloads it
  return (loaded ??= await import('../schema/registry/index.ts'));
}

export function lazySchemas(node: NodeServices): SchemaService {
  const { config, ports, incarnation } = node.options;
  let registry: SchemaService | null = null;
  const open = ({ createRegistry }: typeof Registry): SchemaService =>
    (registry ??= createRegistry({
      ports,
      security: node.security,
      image: () => node.image(),
      commands: () => node.commands(),
      isRegistered: (image) => image.brokers.get(config.node)?.incarnation === incarnation,
      untilApplied: (applied, timeoutMs) => node.untilApplied(applied, timeoutMs),
    }));
  return {
    serve: (caller, request) =>
      loadSchemaRegistry().then(
        (module) => open(module).serve(caller, request),
        (error: unknown) => {
          ports.log.log('error', 'cannot load the schema registry', { reason: String(error) });
          return new RegistryError(503, 'cannot load the schema registry; see the log of the node').response;
        },
      ),
  };
}
