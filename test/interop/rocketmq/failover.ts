/** `npm run task -- failover rocketmq`: the crash test, with the Java client 5.5. A message counts as confirmed with SEND_OK. */
import { runFailover } from '../failover.ts';
import { startRelay } from '../relay.ts';
import { javaProgram } from './programs.ts';

const relay = javaProgram('5.5.1', 'Relay');

await runFailover({
  protocol: 'rocketmq',
  // The client reconnects by itself and does not report it.
  followsLeader: true,
  connect: (address, topic) => startRelay([...relay, address, topic]),
});
