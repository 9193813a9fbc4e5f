/**
 * The form of a command's entry: who sends it, how it is checked, and what decides it. Each entry stands beside its decision, and
 * `table.ts` lists them.
 *
 * An entry is an object literal that calls nothing, which is why `fields` is a function. A bundle that uses only a helper from the
 * same file, as the CLI does, then leaves out the entry and its decision.
 */
import type { MetadataImage } from '../../metadata/index.ts';
import type { Decision, DecisionContext } from './decision.ts';
import type { Shape } from './shapes.ts';

/** A check for every field, the optional ones too. They run in the order in which they are written. */
export type Fields<C> = { readonly [Field in Exclude<keyof C, 'kind'>]: Shape };

export interface Entry<C, Answer> {
  readonly decide: (image: MetadataImage, command: C, context: DecisionContext) => Decision<Answer>;
}

/** Any node sends it for a client, as JSON. That node has checked the client's permission. */
export interface AdminEntry<C, Answer> extends Entry<C, Answer> {
  readonly sender: 'admin';
  readonly fields: () => Fields<C>;
}

/** A broker sends it for itself, as JSON. */
export interface BrokerEntry<C, Answer> extends Entry<C, Answer> {
  readonly sender: 'broker';
  readonly fields: () => Fields<C>;
}

/** A frequent or large command of a broker. It has a message of its own, which `controller-codec.ts` reads. */
export interface ProtobufEntry<C, Answer> extends Entry<C, Answer> {
  readonly sender: 'broker';
  readonly fields: 'protobuf';
}

/** The controller submits it to itself. It is refused from other nodes. */
export interface InternalEntry<C, Answer = null> extends Entry<C, Answer> {
  readonly sender: 'controller';
}
