/**
 * Loads two WebAssembly builds of libzstd on first use: the streaming decoder of zstddec and the encoder of @bokuweb/zstd-wasm.
 *
 * The packages' JavaScript wrappers are not used: they load asynchronously, keep one instance for ever, and zstddec's ignores error
 * codes. This file depends on their internal layout, so both versions are pinned. See docs/internals/compression.md.
 *
 * After changing either version, run the tests in test/storage/compression.
 */
import { decoderBinary, encoderBinary } from './zstd-binaries.ts';

/** The type declarations for Node do not include this global. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => { readonly exports: Readonly<Record<string, unknown>> };
};

interface Heap {
  /** `buffer` is replaced when the memory grows, which any call may cause. */
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number };
  malloc(bytes: number): number;
  free(pointer: number): void;
}

/** Functions of zstd.h. A negative result is an error code. */
export interface ZstdDecoder extends Heap {
  ZSTD_createDCtx(): number;
  ZSTD_freeDCtx(context: number): number;
  ZSTD_decompressStream(context: number, output: number, input: number): number;
}

export interface ZstdEncoder extends Heap {
  ZSTD_compressBound(bytes: number): number;
  ZSTD_compress(target: number, capacity: number, source: number, bytes: number, level: number): number;
}

const PAGE_BYTES = 65_536;
const compiled: { decoder?: object; encoder?: object } = {};

function decoderModule(): object {
  return (compiled.decoder ??= new WebAssembly.Module(decoderBinary()));
}

function encoderModule(): object {
  return (compiled.encoder ??= new WebAssembly.Module(encoderBinary()));
}

/** Reads both binaries now, unless they are loaded. The simulator allows no file access during a run. */
export function preloadZstd(): void {
  decoderModule();
  encoderModule();
}

/** A new instance with its own memory. Throws when the package is damaged. */
export function newZstdDecoder(): ZstdDecoder {
  const env = { emscripten_notify_memory_growth: (): void => undefined };
  return new WebAssembly.Instance(decoderModule(), { env }).exports as unknown as ZstdDecoder;
}

/** This build has minified import and export names. The package's zstd.js lists their meanings. */
export function newZstdEncoder(): ZstdEncoder {
  const abort = (): never => {
    throw new Error('the zstd encoder aborted');
  };
  const resizeHeap = (bytes: number): boolean => {
    encoder.memory.grow(Math.ceil((bytes - encoder.memory.buffer.byteLength) / PAGE_BYTES));
    return true;
  };
  const imports = { a: { a: abort, b: abort, c: abort, d: abort, e: resizeHeap } };
  const { f, g: initialize, i, m, s, t } = new WebAssembly.Instance(encoderModule(), imports).exports;
  const encoder = { memory: f, ZSTD_compressBound: i, ZSTD_compress: m, malloc: s, free: t } as ZstdEncoder;
  (initialize as () => void)();
  return encoder;
}
