/** The text protocol without a client library: malformed input, pipelining, several connections and timing. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const addresses = process.argv.slice(2);
/** Job ids in the order in which they were issued. Commands and the output call them #0, #1 and so on. */
const ids = [];
/** Values that depend on the server or the moment. */
const VARYING =
  /^(age|time-left|pause-time-left|file|pid|version|rusage-.*|uptime|binlog-.*|hostname|os|platform|current-(using|watching|waiting)): .*/gm;

class Client {
  #input = '';

  constructor(index) {
    const [host, port] = addresses[index % addresses.length].split(':');
    this.socket = connect({ host, port, noDelay: true }).setEncoding('latin1');
    this.socket.on('data', (text) => (this.#input += text));
  }

  send(text) {
    this.socket.write(`${text.replaceAll(/#(\d+)/g, (_all, index) => ids[index])}\r\n`, 'latin1');
  }

  async response() {
    for (;;) {
      const end = this.#input.indexOf('\r\n');
      const size = /^(?:OK|RESERVED \d+|FOUND \d+) (\d+)\r/.exec(this.#input)?.[1];
      const length = end + 2 + (size === undefined ? 0 : Number(size) + 2);
      if (end >= 0 && this.#input.length >= length) {
        const text = this.#input.slice(0, length - 2);
        this.#input = this.#input.slice(length);
        return text;
      }
      await once(this.socket, 'data', { signal: AbortSignal.timeout(10_000) });
    }
  }

  async show(label, shape = (text) => text) {
    const text = await this.response();
    if (text.startsWith('INSERTED')) ids.push(text.split(' ')[1]);
    const stable = text
      .replace(/^(INSERTED|RESERVED|FOUND|id:) (\d+)/m, (_all, word, id) => `${word} #${ids.indexOf(id)}`)
      .replace(/^OK \d+/, 'OK')
      .replaceAll(VARYING, '$1');
    console.log(JSON.stringify([label.slice(0, 60), shape(stable).slice(0, 2000)]));
  }

  async run(...commands) {
    for (const command of commands) {
      this.send(command);
      await this.show(command);
    }
  }

  async pipeline(...commands) {
    this.send(commands.join('\r\n'));
    for (const command of commands) await this.show(command);
  }
}

const put = (body, priority = 0, delay = 0, ttr = 60) => `put ${priority} ${delay} ${ttr} ${body.length}\r\n${body}`;
const NOW = 'reserve-with-timeout 0';
const [a, b, c] = [0, 1, 2].map((index) => new Client(index));

await a.run('list-tubes', 'list-tube-used', 'list-tubes-watched', 'stats-tube default', 'stats-tube none', NOW);
await a.run(
  'peek-ready',
  'peek-delayed',
  'peek-buried',
  'kick 5',
  'ignore default',
  'ignore other',
  'pause-tube none 1',
);
for (const command of ['peek', 'delete', 'touch', 'kick-job', 'stats-job', 'reserve-job'])
  await a.run(
    `${command} 0`,
    `${command} 99999`,
    `${command} 18446744073709551615`,
    `${command} x`,
    `${command} -1`,
    command,
  );
await a.run('', 'nonsense', 'PUT 0 0 1 1', 'put', 'put 1 2 3', 'put a 0 1 1', 'put -1 0 1 1', 'put 4294967296 0 1 1');
await a.run('use', 'use -x', 'use a b', 'use a*', `use ${'n'.repeat(201)}`, `use ${'n'.repeat(200)}`, 'use default');
await a.run('stats x', 'list-tubes x', 'reserve 1', 'peek-ready x', 'release 1', 'bury 1', 'kick x', 'watch \u00E9');
await a.run('x'.repeat(500), 'use a\0b', 'peek 1 ', 'peek  1', 'reserve-with-timeout x', 'pause-tube default');
await a.run('put 0 0 1 1\r\nxyzlist-tube-used');
await a.show('after a body without CRLF');
await a.run(put('x'.repeat(65_536)));

// Order by priority, then by age; any bytes; every state.
await a.pipeline(put('low', 4_294_967_295), put('first', 5), put('second', 5), put('\r\n\0\u00FF', 1024), put(''));
await b.run('stats-tube default', 'peek-ready', 'peek #3', 'stats-job #0', NOW, NOW, NOW, NOW, NOW, NOW);
await a.run(
  'delete #1',
  'release #1 0 0',
  'bury #1 0',
  'touch #1',
  'reserve-job #1',
  'kick-job #1',
  'stats-job #1',
  'peek #1',
);
await b.run(
  'touch #1',
  'release #1 9 0',
  'release #2 3 100',
  'bury #3 7',
  'bury #0 6',
  'delete #4',
  'delete #4',
  'touch #1',
);
await c.run('stats-job #1', 'stats-job #2', 'stats-job #3', 'peek-buried', 'peek-delayed', 'stats-tube default');
await c.run('kick 1', 'peek-buried', 'kick 10', 'peek-delayed', 'kick 10', 'kick 10', 'stats-job #3');
await a.pipeline(NOW, NOW, NOW, NOW, 'delete #0', 'delete #1', 'delete #2', 'delete #3', NOW, 'stats-tube default');
await a.run(put('delayed', 0, 100), 'stats-job #5', 'reserve-job #5', 'bury #5 1', 'reserve-job #5', 'bury #5 1');
await b.run(
  'kick-job #5',
  'kick-job #5',
  'delete #5',
  put('cancelled', 0, 100),
  'delete #6',
  put('x'.repeat(65_535)),
  'delete #7',
);

// Priority across tubes, and names that Kafka does not allow.
await a.run('use a/b$(c);+', put('a', 20), 'use q--x', put('b', 10), 'use __x', put('c', 30), 'use default');
await b.run('watch a/b$(c);+', 'watch q--x', 'watch q--x', 'watch __x', 'list-tubes-watched', 'stats-job #8');
c.send('list-tubes');
await c.show('list-tubes', (text) => text.split('\n').sort().join('\n'));
await b.run('reserve', 'reserve', 'reserve', 'ignore q--x', 'delete #9', 'delete #8', 'delete #10');

// A waiting reserve, on a tube that does not exist yet, with a command behind it.
await b.run('watch later');
b.send('reserve\r\nlist-tube-used');
await sleep(100);
await a.run('use later', put('wakes'));
await b.show('waiting reserve');
await b.show('behind the reserve');

// Closing releases.
b.send('quit');
await c.run('watch later', 'ignore default', 'reserve-with-timeout 5', 'stats-job #11', 'delete #11');

// Delay, time to run and pause.
await a.run(put('due', 0, 1, 2));
await c.run(NOW, 'reserve-with-timeout 3', 'reserve-with-timeout 5', NOW);
await a.run('watch later', 'reserve-with-timeout 5', 'stats-job #12');
await c.run('delete #12');
await a.run('release #12 0 0', 'pause-tube later 1', NOW, 'stats-tube later', 'reserve-with-timeout 3', 'delete #12');
await a.run(put('no ttr', 0, 0, 0), 'stats-job #13', 'reserve-with-timeout 1', 'delete #13', 'reserve-with-timeout 1');
a.send('stats');
await a.show('stats', (text) => text.replaceAll(/^(?!current-jobs|total-jobs|job-timeouts|max-job)(.*): .*/gm, '$1'));

// A client that has closed its side still gets its responses.
c.socket.end(`${put('last')}\r\nreserve\r\n`);
await c.show('put before a half close');
await c.show('reserve after a half close');
a.socket.end();
