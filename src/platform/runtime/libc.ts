/** Calls the functions of glibc that Node does not offer, through ffi-rs. */
import { createRequire } from 'node:module';
import type * as Ffi from 'ffi-rs';

const LIBC = 'libc.so.6';
/** The addon's `FFITypeTag.Array`, which the package's entry would add to each array type. */
const ARRAY_TAG = 997;

/** A number is passed in 64 bits, and a buffer as a pointer to its bytes. */
type Argument = number | Buffer;

export interface CallResult {
  readonly value: number;
  readonly errnoCode: number;
}

/** Results are read as `int`. */
export interface Libc {
  call(name: string, ...values: Argument[]): number;
  callWithErrno(name: string, ...values: Argument[]): CallResult;
  /** Runs in libuv's thread pool. Keep a reference to each buffer until it ends. */
  callInPool(name: string, ...values: Argument[]): Promise<CallResult>;
}

/** Throws without Linux, glibc or the addon. */
export function loadLibc(): Libc {
  // The package's own entry makes a diagnostic report to identify the C library, which blocks on a name lookup for each socket.
  const entry = createRequire(import.meta.url).resolve('ffi-rs');
  const { open, load, DataType } = createRequire(entry)(`@yuuang/ffi-rs-linux-${process.arch}-gnu`) as typeof Ffi;
  open({ library: LIBC, path: LIBC });
  const [int, long, bytes] = [DataType.I32, DataType.I64, DataType.U8Array] as const;
  const typeOf = (value: Argument): Ffi.FieldType =>
    typeof value === 'number' ? long : { type: bytes, length: value.length, ffiTypeTag: ARRAY_TAG };
  const call = <Errno extends true | undefined, InPool extends true | undefined>(
    funcName: string,
    paramsValue: Argument[],
    errno: Errno,
    inPool: InPool,
  ) =>
    load<typeof int, Errno, InPool>({
      library: LIBC,
      funcName,
      retType: int,
      paramsType: paramsValue.map(typeOf),
      paramsValue,
      freeResultMemory: false,
      errno,
      runInNewThread: inPool,
    });
  return {
    call: (name, ...values) => call(name, values, undefined, undefined),
    callWithErrno: (name, ...values) => call(name, values, true, undefined),
    callInPool: (name, ...values) => call(name, values, true, true),
  };
}
