/** The frame parser and encoder of `ws`, which has no types for them. package.json pins the version. */
// oxlint-disable-next-line flotilla/erasable -- a declaration emits no code
declare module 'ws' {
  export class Receiver {
    constructor(options: { isServer: true; maxPayload: number; maxBufferedChunks: number; maxFragments: number });
    /** Of the unfinished frame. */
    protected readonly _buffers: readonly Buffer[];
    protected readonly _bufferedBytes: number;
    protected readonly _payloadLength: number;
    /** The finished frames of the unfinished message. */
    protected readonly _fragments: readonly Buffer[];
    protected readonly _messageLength: number;
    protected _write(chunk: Buffer, encoding: 'buffer', done: (error?: Error & { code: string }) => void): void;
    protected end(): void;
    on(event: 'message' | 'ping', listener: (payload: Buffer) => void): this;
    on(event: 'conclude', listener: () => void): this;
  }

  export const Sender: {
    frame(payload: Uint8Array, options: { fin: true; opcode: number }): Buffer[];
  };
}
