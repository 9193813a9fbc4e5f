/** One worker or group member of the generated test. It runs until its standard input ends. */
import { client as flotilla, handle, note, setup } from './handler.mjs';

const { bootstrap, name, kind, options, inThreads, onErrorThrows } = setup;

function onError(error, message) {
  note({
    event: error.name === 'JobAbortedError' ? error.kind : 'error',
    number: message?.json().number,
    text: String(error),
  });
  if (onErrorThrows) throw new Error('planned failure of onError');
}

const client = await flotilla.connect(bootstrap, { onError });
if (kind === 'group') await client.consume(name, handle, { group: name });
else (await client.queue(name)).work(inThreads ? new URL('./handler.mjs', import.meta.url) : handle, options);
process.stdin.resume().on('end', () => void client.close().then(() => process.exit(0)));
