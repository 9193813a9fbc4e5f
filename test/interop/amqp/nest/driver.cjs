/** A NestJS microservice and its client on different nodes: requests over direct reply-to, streams, errors and events. */
const { setTimeout: sleep } = require('node:timers/promises');

/** These packages are not the repository's: `main.ts` installs them beside a copy of this file. */
const load = (name) => import(name);

async function main() {
  await load('reflect-metadata');
  const { Controller, Module } = await load('@nestjs/common');
  const { NestFactory } = await load('@nestjs/core');
  const { ClientProxyFactory, EventPattern, MessagePattern, RpcException, Transport } =
    await load('@nestjs/microservices');
  const { firstValueFrom, of, toArray } = await load('rxjs');

  const events = [];
  class Handlers {}
  const handle = (decorator, name, value) => {
    Handlers.prototype[name] = value;
    decorator(name)(Handlers.prototype, name, { value });
  };
  handle(MessagePattern, 'add', ([x, y]) => x + y);
  handle(MessagePattern, 'stream', () => of(1, 2, 3));
  handle(MessagePattern, 'fail', () => Promise.reject(new RpcException('expected')));
  handle(EventPattern, 'created', (event) => void events.push(event));
  Controller()(Handlers);
  class App {}
  Module({ controllers: [Handlers] })(App);

  const addresses = process.argv.slice(2);
  const queue = `nest${Date.now().toString(36)}`;
  const on = (address) => ({
    transport: Transport.RMQ,
    options: { urls: [`amqp://${address}`], queue, queueOptions: { durable: true } },
  });
  const app = await NestFactory.createMicroservice(App, { ...on(addresses[0]), logger: false });
  await app.listen();
  const client = ClientProxyFactory.create(on(addresses.at(-1)));
  const show = (step, outcome) => console.log(JSON.stringify([step, outcome]));
  const ask = (pattern, data = {}) =>
    firstValueFrom(client.send(pattern, data).pipe(toArray())).catch((error) => error);

  show('requests', await Promise.all([1, 2, 3].map((number) => ask('add', [number, 10]))));
  show('stream', await ask('stream'));
  show('error', await ask('fail'));
  show('no handler', await ask('unknown'));
  await firstValueFrom(client.emit('created', { id: 1 }), { defaultValue: null });
  while (events.length === 0) await sleep(20);
  show('event', events);
  await client.close();
  await app.close();
}

void main();
