/** Requests to the HTTP API. The connection is kept alive, and replaced by one to another node now and then, or after a 5xx. */
import { HttpClient } from '../../wire/index.ts';
import type { HttpResponse } from '../../wire/index.ts';
import type { Operation } from '../ledger/index.ts';
import { checkRefusal, confirmIfCalm } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import { untilClosed } from '../user.ts';
import type { User } from '../user.ts';

const RETRY_MS = 200;

/** Status 0: the connection closed first. */
export type ApiResponse<Body = object> = HttpResponse<Body & { readonly error: string }>;

export class Api {
  readonly #context: ScenarioContext;
  readonly #user: User;
  #client: HttpClient | null = null;

  constructor(context: ScenarioContext, user: User) {
    this.#context = context;
    this.#user = user;
  }

  /** One at a time. A status other than 200 and those in `expected` needs a fault. */
  async request<Body = object>(
    line: string,
    json?: object,
    expected: readonly number[] = [],
  ): Promise<ApiResponse<Body>> {
    const [method = '', path = ''] = line.split(' ');
    if (this.#user.oneIn(8)) this.hangUp();
    if (this.#client?.closed !== false) this.#client = await this.#user.connect(() => new HttpClient(), 'http');
    const since = this.#context.ledger.now();
    const response = await untilClosed<ApiResponse<Body>>(this.#client.request(method, path, json));
    const { status, body } = response ?? { status: 0, body: {} as ApiResponse<Body>['body'] };
    if (status !== 200 && !expected.includes(status))
      checkRefusal(this.#context, since, `${line} of ${this.#user.name} got status ${status} (${body.error})`);
    if (status >= 500) this.hangUp();
    return { status, body };
  }

  /** Repeats the request until it has a definite result. */
  async insist<Body = object>(
    line: string,
    json?: object,
    expected: readonly number[] = [],
  ): Promise<ApiResponse<Body>> {
    for (;;) {
      const response = await this.request<Body>(line, json, expected);
      if (response.status > 0 && response.status < 500 && response.status !== 429) return response;
      await this.#user.sleep(RETRY_MS);
    }
  }

  async operate(operation: Operation, line: string, json?: object): Promise<void> {
    if ((await this.request(line, json)).status === 200) await confirmIfCalm(this.#context, this.#user, operation);
  }

  hangUp(): void {
    this.#client?.destroy();
  }
}
