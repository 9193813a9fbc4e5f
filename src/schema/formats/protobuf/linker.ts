/** Loads a schema and what it imports into one symbol table, and into one protobufjs root, which checks them and encodes values. */
import { Buffer } from 'node:buffer';
import protobuf from 'protobufjs';
import { checkDepth, elementBudget, stepBudget } from '../limits.ts';
import type { SchemaSource } from '../schema.ts';
import { DESCRIPTOR_ROOT } from './descriptor.ts';
import type { ProtoFile } from './file.ts';
import { OptionCodec } from './options.ts';
import { readDescriptor } from './read-descriptor.ts';
import { readText } from './read-text.ts';
import { Symbols } from './symbols.ts';
import { DESCRIPTOR_PATH, libraryFile, wellKnownText } from './well-known.ts';
import { writeText } from './write-text.ts';

/** Text has spaces or punctuation that base64 lacks. */
const BASE64 = /^[\w+/-]+={0,2}$/;

export class Linker {
  readonly symbols = new Symbols();
  readonly root = new protobuf.Root();
  readonly #references: ReadonlyMap<string, string>;
  readonly #loaded = new Set<string>();
  readonly #loading: string[] = [];
  readonly #elements = elementBudget();
  readonly #optionSteps = stepBudget('reading the options');

  constructor(references: SchemaSource['references'] = []) {
    this.#references = new Map(references.map(({ name, schema }) => [name, schema]));
  }

  /** Custom options can exist only where `descriptor.proto` is imported. */
  options(budget = stepBudget('converting the options')): OptionCodec {
    return new OptionCodec(this.#loaded.has(DESCRIPTOR_PATH) ? this.root : DESCRIPTOR_ROOT, this.symbols, budget);
  }

  text(file: ProtoFile, style: { readonly qualify?: boolean; readonly forLibrary?: boolean } = {}): string {
    return writeText(file, {
      qualify: false,
      forLibrary: false,
      ...style,
      resolve: (name, scope) => this.symbols.resolve(name, scope),
    });
  }

  /** Adds the file. Custom options of a descriptor are left out: they can be read only once it is linked. */
  load(schema: string): { readonly file: ProtoFile; readonly descriptor: Buffer | null } {
    const descriptor = BASE64.test(schema.trim()) ? Buffer.from(schema, 'base64') : null;
    const file =
      descriptor === null
        ? readText(schema, this.#elements)
        : readDescriptor(descriptor, new OptionCodec(DESCRIPTOR_ROOT, null, this.#optionSteps));
    for (const { path } of file.imports) this.#import(path);
    this.symbols.addFile(file);
    const text = this.text(file, { qualify: true, forLibrary: true });
    if (descriptor !== null) readText(text, this.#elements);
    // protobufjs converts a Value to and from JSON only if its fields are in camel case.
    const definesValue = file.package === 'google.protobuf' && file.messages.some(({ name }) => name === 'Value');
    protobuf.parse(text, this.root, { keepCase: !definesValue });
    return { file, descriptor };
  }

  #import(path: string): void {
    if (this.#loading.includes(path)) throw new Error(`${path} imports itself`);
    if (this.#loaded.has(path)) return;
    checkDepth(this.#loading.push(path));
    const library = libraryFile(path);
    if (library === null) {
      const schema = this.#references.get(path) ?? wellKnownText(path);
      if (schema === null) throw new Error(`the import ${JSON.stringify(path)} is not among the references`);
      this.load(schema);
    } else {
      for (const needed of library.imports) this.#import(needed);
      this.#addLibrary(library.json);
    }
    this.#loading.pop();
    this.#loaded.add(path);
  }

  /** Some of protobufjs's files repeat the types that they import. */
  #addLibrary(json: protobuf.INamespace): void {
    const inside = (outer: protobuf.INamespace, name: string): protobuf.INamespace => outer.nested?.[name] ?? {};
    const types = Object.entries(inside(inside(json, 'google'), 'protobuf').nested ?? {});
    const added = types.filter(([name]) => this.symbols.kindOf(`google.protobuf.${name}`) === undefined);
    this.root.define('google.protobuf').addJSON(Object.fromEntries(added));
    this.symbols.addLibrary(json);
  }
}
