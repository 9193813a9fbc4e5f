/** Assembles forwarding, redrive, half messages and lookup on a node. None of them holds a timer or a file until it is used. */
import { QUEUE_TRACE_DIRECTORY } from '../../../storage/index.ts';
import type { Partition } from '../../partition/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import { RequestAccess } from '../../security/index.ts';
import type { Caller, Security } from '../../security/index.ts';
import { Forwarding } from '../forwarding/index.ts';
import { Redrive } from '../operations/redrive.ts';
import type { ForwardingContext } from '../forwarding/index.ts';
import { HalfMessages } from '../rocketmq/half/index.ts';
import { HistoryService } from '../operations/history/index.ts';
import { Lookup, TraceStore } from '../operations/lookup/index.ts';
import { NodeSchedules } from '../operations/schedule/index.ts';
import type { Messages, MessageService } from './api.ts';
import { Deduplication } from '../operations/deduplication.ts';
import { Browser } from '../operations/browse.ts';

const TRACE_BYTES_MAX = 256 << 20;

export interface NodeMessagesOptions extends Omit<ForwardingContext, 'clock' | 'log'> {
  readonly ports: Pick<Ports, 'clock' | 'log' | 'disk' | 'keyValues' | 'cron'>;
  readonly security: Security;
  readonly dataDirectory: string;
}

export class NodeMessages implements MessageService {
  readonly schedules: NodeSchedules;
  readonly #security: Security;
  readonly #forwarding: Forwarding;
  readonly #redrive: Redrive;
  readonly #history: HistoryService;
  readonly #browser: Browser;
  readonly #half: HalfMessages;
  readonly #dedupe: Deduplication;
  readonly #traces: TraceStore;
  readonly #lookup: Lookup;

  constructor({
    ports: { clock, log, disk, keyValues, cron },
    security,
    dataDirectory,
    ...parts
  }: NodeMessagesOptions) {
    const context: ForwardingContext = { ...parts, clock, log };
    this.#security = security;
    this.schedules = new NodeSchedules(context, cron, security);
    this.#forwarding = new Forwarding(context);
    this.#redrive = new Redrive(context);
    this.#history = new HistoryService(context);
    this.#dedupe = new Deduplication(context);
    this.#browser = new Browser(context);
    this.#half = new HalfMessages(context, security.authorizer);
    const path = `${dataDirectory}/${QUEUE_TRACE_DIRECTORY}`;
    this.#traces = new TraceStore({ clock, log, disk, keyValues, path, bytesMax: TRACE_BYTES_MAX });
    this.#lookup = new Lookup(context, this.#traces);
  }

  as(caller: Caller, request: string): Messages {
    const { authorizer, audit } = this.#security;
    const access = new RequestAccess(authorizer, caller, request);
    return {
      redrive: async (queue, options) => {
        const result = await this.#redrive.step(access, queue, options);
        if (result.kind === 'ok' && result.value.redriven > 0)
          audit.change(caller, request, { change: `redrive ${result.value.redriven} messages from queue ${queue}` });
        return result;
      },
      browse: (source, options) => this.#browser.page(access, source, options),
      history: (source, options) => this.#history.list(access, source, options),
      replay: async (source, options) => {
        const result = await this.#history.replay(access, source, options);
        if (result.kind === 'ok' && result.value.replayed > 0 && options.dryRun !== true)
          audit.change(caller, request, {
            change: `replay ${result.value.replayed} messages to queue ${source.topic}`,
          });
        return result;
      },
      eraseHistory: async (source, validateOnly = false) => {
        const result = await this.#history.erase(access, source, validateOnly);
        if (result.kind === 'ok' && !validateOnly)
          audit.change(caller, request, { change: `erase the history of queue ${source.topic}` });
        return result;
      },
      prepare: (group, topic, message, options = {}) => this.#half.prepare(access, group, topic, message, options),
      decide: (group, id, decision) => this.#half.decide(access, group, id, decision),
      checkBacks: (group, options) => this.#half.checkBacks(access, group, options),
      duplicates: (topic, range) => this.#dedupe.duplicates(access, topic, range),
      findJob: (queue, jobId) => this.#dedupe.findJob(access, queue, jobId),
      find: (topic, key, max) => this.#lookup.find(access, topic, key, max),
      trace: (topic, id) => this.#lookup.trace(access, topic, id),
    };
  }

  onPinned(partition: Partition): void {
    this.#forwarding.onPinned(partition);
  }

  close(): Promise<void> {
    this.#forwarding.close();
    return this.#traces.close();
  }
}
