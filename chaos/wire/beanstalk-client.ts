/** A beanstalkd client for simulated clusters. Commands may be pipelined, and their responses arrive in order. */
import { present } from '../../raft/index.ts';
import { WireClient } from './wire-client.ts';

export const BEANSTALK_PORT = 11_300;

export interface BeanstalkResponse {
  /** The first word, such as `INSERTED`. */
  readonly status: string;
  readonly words: readonly string[];
  readonly body: string | null;
}

const WITH_BODY = ['RESERVED', 'FOUND', 'OK'];

export function putCommand(body: string, { priority = 0, delay = 0, ttr = 60 } = {}): string {
  return `put ${priority} ${delay} ${ttr} ${body.length}\r\n${body}`;
}

export class BeanstalkClient extends WireClient {
  #input = '';
  readonly #waiting: ((response: BeanstalkResponse) => void)[] = [];

  request(command: string): Promise<BeanstalkResponse> {
    this.write(Buffer.from(`${command}\r\n`, 'latin1'));
    return this.pending((resolve) => this.#waiting.push(resolve));
  }

  protected override read(chunk: Buffer): void {
    this.#input += chunk.toString('latin1');
    for (let end = this.#input.indexOf('\r\n'); end >= 0; end = this.#input.indexOf('\r\n')) {
      const [status = '', ...words] = this.#input.slice(0, end).split(' ');
      const hasBody = WITH_BODY.includes(status);
      const next = end + 2 + (hasBody ? Number(words.at(-1)) + 2 : 0);
      if (this.#input.length < next) return;
      const body = hasBody ? this.#input.slice(end + 2, next - 2) : null;
      this.#input = this.#input.slice(next);
      present(this.#waiting.shift(), `the command that ${status} responds to`)({ status, words, body });
    }
  }
}
