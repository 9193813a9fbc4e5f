/** Splits a message into its sections (part 3 of the specification). The body and the footer are not decoded. */
import { readComposite, readDescriptor } from './composites.ts';
import type { Composite } from './composites.ts';
import { Decoder, malformed } from './decoder.ts';
import { Section } from './spec.ts';
import { Code, fieldsOf, textOf } from './values.ts';
import type { Fields, Value } from './values.ts';

export interface Annotation {
  /** Null for a numeric key. */
  readonly name: string | null;
  readonly value: Value;
  /** The key and the value as they were encoded. */
  readonly bytes: Buffer;
}

/** `data`, `binary` and `string` are one section with those bytes. `none` is no section, or the value null. */
export type BodyForm = 'none' | 'data' | 'binary' | 'string' | 'encoded';

export interface Sections {
  header: Composite<'header'> | null;
  annotations: readonly Annotation[];
  properties: Composite<'properties'> | null;
  applicationProperties: Fields | null;
  form: BodyForm;
  /** Positions in the message: the bare message, its first body section, and the bytes that `form` describes. */
  bareStart: number;
  bodyStart: number;
  contentStart: number;
  /** The footer follows. */
  contentEnd: number;
}

const NONE: readonly never[] = [];

const isBody = (code: number): boolean => code >= Section.data && code <= Section.value;

function readAnnotations(decoder: Decoder): Annotation[] {
  const annotations: Annotation[] = [];
  const code = decoder.octet();
  if (code === Code.null) return annotations;
  if (code !== Code.map8 && code !== Code.map) throw malformed('the message annotations are not a map');
  const outer = decoder.enter(code);
  for (let left = decoder.size(code); left > 0; left -= 2) {
    const start = decoder.at;
    const [name, value] = [textOf(decoder.value()), decoder.value()];
    annotations.push({ name, value, bytes: decoder.buffer.subarray(start, decoder.at) });
  }
  decoder.leave(outer);
  return annotations;
}

function readApplicationProperties(decoder: Decoder): Fields | null {
  const value = decoder.value();
  const fields = fieldsOf(value);
  if (value !== null && fields === null) throw malformed('the application properties are not a map with string keys');
  return fields;
}

function formOf(section: number, code: number): BodyForm {
  const narrow = code & 0xef;
  if (section === Section.data && narrow !== Code.binary8) throw malformed('a data section is not binary');
  if (section !== Section.value) return section === Section.data ? 'data' : 'encoded';
  if (narrow === Code.binary8) return 'binary';
  if (narrow === Code.string8) return 'string';
  return code === Code.null ? 'none' : 'encoded';
}

function readBody(decoder: Decoder, sections: Sections, section: number, isFirst: boolean): void {
  const valueStart = decoder.at;
  decoder.skip();
  const code = decoder.buffer.readUInt8(valueStart);
  const form = formOf(section, code);
  sections.form = isFirst ? form : 'encoded';
  sections.contentEnd = decoder.at;
  if (sections.form === 'encoded') sections.contentStart = sections.bodyStart;
  else sections.contentStart = form === 'none' ? decoder.at : valueStart + ((code & 0x10) === 0 ? 2 : 5);
}

/** Throws a `Fault`. */
export function readSections(message: Buffer, extent: 'all' | 'before-body' = 'all'): Sections {
  const decoder = new Decoder(message);
  const sections: Sections = {
    header: null,
    annotations: NONE,
    properties: null,
    applicationProperties: null,
    form: 'none',
    bareStart: 0,
    bodyStart: 0,
    contentStart: 0,
    contentEnd: 0,
  };
  for (let last = 0; decoder.at < decoder.end;) {
    const section = readDescriptor(decoder);
    if (section < Section.header || section > Section.footer)
      throw malformed(`unknown message section 0x${section.toString(16)}`);
    const isRepeat = section === last && (section === Section.data || section === Section.sequence);
    if (!isRepeat && (section <= last || (isBody(section) && isBody(last))))
      throw malformed('the sections of the message are out of order');
    if (extent === 'before-body' && section >= Section.data) break;
    last = section;
    if (isBody(section)) readBody(decoder, sections, section, !isRepeat);
    else if (section === Section.header) sections.header = readComposite(decoder, 0, section) as Composite<'header'>;
    else if (section === Section.messageAnnotations) sections.annotations = readAnnotations(decoder);
    else if (section === Section.properties)
      sections.properties = readComposite(decoder, 0, section) as Composite<'properties'>;
    else if (section === Section.applicationProperties)
      sections.applicationProperties = readApplicationProperties(decoder);
    else decoder.skip();
    if (section < Section.properties) sections.bareStart = decoder.at;
    if (section < Section.data) sections.bodyStart = sections.contentStart = sections.contentEnd = decoder.at;
  }
  return sections;
}

/** A decoder at the content of the body's only section. Throws a `Fault` unless that is an `amqp-value`. */
export function bodyValue(message: Buffer, { bodyStart, contentEnd }: Sections): Decoder {
  const decoder = new Decoder(message, bodyStart, contentEnd);
  if (readDescriptor(decoder) !== Section.value) throw malformed('the body is not an amqp-value section');
  return decoder;
}
