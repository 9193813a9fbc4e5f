/** One worker or group member of the generated test. It runs until its standard input ends. */
import { client as flotilla, commitWith, handle, note, setup } from './handler.mjs';

const { bootstrap, name, kind, options, topics, consumeOptions, inThreads, onErrorThrows } = setup;

function onError(error, message) {
  note({
    event: error.name === 'JobAbortedError' ? error.kind : 'error',
    number: message?.json().number,
    text: String(error),
  });
  if (onErrorThrows) throw new Error('planned failure of onError');
}

const client = await flotilla.connect(bootstrap, { onError });
if (consumeOptions.commit !== undefined) {
  const outputs = await client.queue(`${name}.out`);
  commitWith((message, lookUp) =>
    client.atomically(async (tx) => {
      await lookUp?.();
      tx.send(outputs, message.json());
      tx.ack(message);
    }),
  );
}
if (kind === 'group') await client.consume(topics, handle, { group: name, ...consumeOptions });
else (await client.queue(name)).work(inThreads ? new URL('./handler.mjs', import.meta.url) : handle, options);
process.stdin.resume().on('end', () => void client.close().then(() => process.exit(0)));
