/** Tells the messages that a redrive has moved from those that wait for room in their queue, or for its leader. */
import type { KafkaClient } from '../client/index.ts';

const WAIT_MS = 2000;
const POLL_MS = 50;

/** Gives the forwarding a moment, and resolves to what is left. Null if `count` does not know. */
export async function stillForwarding(kafka: KafkaClient, count: () => Promise<number | null>): Promise<number | null> {
  const { clock } = kafka.ports;
  for (const deadline = clock.now() + WAIT_MS; ; await kafka.sleep(POLL_MS)) {
    const waiting = await count();
    if (waiting === null || waiting === 0 || clock.now() >= deadline) return waiting;
  }
}
