/** A client of the HTTP API for simulated clusters. It sends and receives JSON on the streams of `framed-streams.ts`. */
import { StreamClient } from './framed-streams.ts';

export const HTTP_PORT = 9644;

export interface HttpResponse<Body> {
  readonly status: number;
  /** An error has other fields. */
  readonly body: Partial<Body>;
}

export class HttpClient extends StreamClient {
  /** Sent with every request. */
  headers: Readonly<Record<string, string>> = {};

  /** @param path below `/api/v1` */
  async request<Body = object>(method: string, path: string, json?: object): Promise<HttpResponse<Body>> {
    const { status, text } = await this.fetch(method, `/api/v1${path}`, json);
    return { status, body: JSON.parse(text) as Partial<Body> };
  }

  async fetch(
    method: string,
    path: string,
    json?: object,
  ): Promise<{ readonly status: number; readonly text: string }> {
    const chunks: Buffer[] = [];
    const { ended } = this.stream({
      headers: { ':method': method, ':path': path, 'content-type': 'application/json', ...this.headers },
      body: Buffer.from(json === undefined ? '' : JSON.stringify(json)),
      onData: (chunk) => chunks.push(chunk),
    });
    return { status: Number((await ended)[':status']), text: Buffer.concat(chunks).toString() };
  }
}
