/** Nodes 1 and 2 with nothing but an `Rpc`, joined by a transport that records what they send. Time stands still. */
import { DEFAULT_PEER_LIMITS } from '../../../src/replication/peer/index.ts';
import { Rpc } from '../../../src/replication/rpc/index.ts';

export function wiredNodes(link = {}) {
  const posts: { from: number; to: number; body: Uint8Array }[] = [];
  const items = [];
  const logged: string[] = [];
  const inbox: (() => void)[] = [];
  const timers = new Set<() => void>();
  const clock = {
    now: () => 0,
    defer: () => undefined,
    setTimer: (_delay, fire) => (timers.add(fire), { cancel: () => timers.delete(fire) }),
  };
  const [one, two] = [1, 2].map((node) => {
    const self = { node, incarnation: 'a' };
    const other = () => (node === 1 ? two : one);
    const transport = {
      post(to: number, body: Uint8Array): boolean {
        if (body.length > DEFAULT_PEER_LIMITS.frameBytesMax) return false;
        posts.push({ from: node, to, body });
        inbox.push(() => other().streams.onPost(node, body));
        return true;
      },
      sendCall(_to: number, item) {
        items.push(item);
        inbox.push(() => other().onCall(self, item));
        return 'queued';
      },
      room: () => 1,
      onRoom: () => undefined,
      status: () => ({ connected: true, identity: self }),
      together: (send) => send(),
      ...link,
    };
    const log = { log: (_level, message) => logged.push(message) };
    return new Rpc({ self, ports: { clock, log }, transport });
  });
  const flush = (): void => [one, two].forEach(({ streams }) => streams.turn.run());
  /** Delivers until nothing is left. */
  async function run(): Promise<void> {
    for (flush(); inbox.length > 0; flush()) {
      for (const deliver of inbox.splice(0)) deliver();
      for (let job = 0; job < 10; job += 1) await Promise.resolve();
    }
  }
  return { one, two, posts, items, logged, inbox, timers, flush, run };
}
