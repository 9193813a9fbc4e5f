/** A STOMP client for simulated clusters. It does not escape headers, and bodies must be text without NUL. */
import { WireClient } from './wire-client.ts';

export const STOMP_PORT = 61_613;

export type StompHeaders = Readonly<Record<string, string | number | boolean>>;

export interface StompFrame {
  readonly command: string;
  /** The first of repeated headers. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export function stompFrame(command: string, headers: StompHeaders = {}, body = ''): string {
  return `${[command, ...Object.entries(headers).map((pair) => pair.join(':'))].join('\n')}\n\n${body}\0`;
}

function parseFrame(text: string): StompFrame {
  const [head = '', body = ''] = text.replace(/^\n+/, '').split(/\n\n(.*)/s);
  const [command = '', ...lines] = head.split('\n');
  const pairs = lines.map((line) => line.split(/:(.*)/s, 2) as [string, string]);
  return { command, headers: Object.fromEntries(pairs.reverse()), body };
}

export class StompClient extends WireClient {
  /** Gets every frame that no call waits for. */
  onFrame: (frame: StompFrame) => void = () => undefined;
  #input: Buffer[] = [];
  #receipts = 0;
  #onNextFrame = (): void => undefined;
  /** By receipt. CONNECT has the empty one. */
  readonly #waiting = new Map<string, (frame: StompFrame) => void>();

  /** Resolves to CONNECTED or ERROR. */
  logIn(headers: StompHeaders = {}): Promise<StompFrame> {
    this.send('CONNECT', { 'accept-version': '1.2', ...headers });
    return this.pending((resolve) => this.#waiting.set('', resolve));
  }

  send(command: string, headers: StompHeaders = {}, body = ''): void {
    this.write(Buffer.from(stompFrame(command, headers, body)));
  }

  /** Asks for a receipt, and resolves to RECEIPT or ERROR. */
  request(command: string, headers: StompHeaders = {}, body = ''): Promise<StompFrame> {
    const receipt = `r${(this.#receipts += 1)}`;
    this.send(command, { ...headers, receipt }, body);
    return this.pending((resolve) => this.#waiting.set(receipt, resolve));
  }

  nextFrame(): Promise<void> {
    return this.pending<void>((resolve) => (this.#onNextFrame = resolve));
  }

  protected override read(chunk: Buffer): void {
    let rest = chunk;
    for (let end = rest.indexOf(0); end >= 0 && !this.closed; end = rest.indexOf(0)) {
      const frame = parseFrame(Buffer.concat([...this.#input, rest.subarray(0, end)]).toString());
      [this.#input, rest] = [[], rest.subarray(end + 1)];
      const receipt = frame.headers['receipt-id'] ?? '';
      const resolve = this.#waiting.get(receipt) ?? this.onFrame;
      this.#waiting.delete(receipt);
      this.expectsClose ||= frame.command === 'ERROR';
      resolve(frame);
      this.#onNextFrame();
    }
    this.#input.push(rest);
  }
}
