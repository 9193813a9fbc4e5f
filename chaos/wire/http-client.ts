/** A client of the HTTP API for simulated clusters. It sends and receives JSON on the streams of `framed-streams.ts`. */
import { StreamClient } from './framed-streams.ts';

export const HTTP_PORT = 9644;

export interface HttpResponse<Body> {
  readonly status: number;
  /** An error has other fields. */
  readonly body: Partial<Body>;
}

export class HttpClient extends StreamClient {
  async request<Body = object>(method: string, path: string, json?: object): Promise<HttpResponse<Body>> {
    const chunks: Buffer[] = [];
    const { ended } = this.stream({
      headers: { ':method': method, ':path': `/api/v1${path}`, 'content-type': 'application/json' },
      body: Buffer.from(json === undefined ? '' : JSON.stringify(json)),
      onData: (chunk) => chunks.push(chunk),
    });
    const status = Number((await ended)[':status']);
    return { status, body: JSON.parse(Buffer.concat(chunks).toString()) as Partial<Body> };
  }
}
