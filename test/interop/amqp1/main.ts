/**
 * `npm run task -- interop amqp1`: stock AMQP 1.0 clients against Flotilla, compared with their recorded outcomes on
 * RabbitMQ. See `../suite.ts`.
 */
import { startCluster } from '../../../chaos/testing.ts';
import { pythonWith } from '../client.ts';
import { javaProgram } from '../openwire/java.ts';
import { runSuite } from '../suite.ts';
import { goProgram, source } from './programs.ts';

/** The Python drivers import `steps.py` of the 0-9-1 suite. */
function python(file: string): string[] {
  pythonWith('python-qpid-proton==0.40.0');
  return ['env', `PYTHONPATH=${source('../amqp')}`, pythonWith('rabbitmq-amqp-python-client==1.0.1'), source(file)];
}

await runSuite({
  server: 'RabbitMQ 4.3.6',
  outcomesFile: source('rabbitmq-outcomes.json'),
  drivers: {
    rhea: () => [process.execPath, source('rhea.mjs')],
    conversion: () => [process.execPath, source('conversion.mjs')],
    'go-amqp': () => [goProgram('go-amqp')],
    proton: () => python('proton_driver.py'),
    'rabbitmq-java': () => javaProgram('../amqp1/java/RabbitDriver.java'),
    'rabbitmq-python': () => python('rabbitmq_driver.py'),
    'rabbitmq-go': () => [goProgram('rabbitmq')],
  },
  differences: {
    'rhea/login: without SASL': { outcome: true, reason: 'SASL may be skipped where ANONYMOUS is offered' },
    'rhea/login: missing virtual host': {
      outcome: ['connection', 'amqp:not-allowed'],
      reason: 'RabbitMQ closes the socket without an error',
    },
    'rhea/target: plain name of a queue': { outcome: ['accepted', ['a']], reason: 'plain names follow ActiveMQ' },
    "rhea/user id: another's": {
      outcome: [['rejected', 'amqp:unauthorized-access']],
      reason: 'only the message is refused',
    },
    'rhea/deleted queue: sender': { outcome: 'released', reason: 'the link detaches after its next message' },
    'rhea/outcome with annotations': { outcome: [1, null], reason: 'records never change' },
    'rhea/unsettled when the connection closes': {
      outcome: [
        ['a', 1, false],
        ['b', 0, false],
      ],
      reason: 'a clean close counts a failure only for the first message',
    },
    'rhea/dead letter': {
      outcome: [
        'a',
        7,
        's',
        { k: 1 },
        {
          'x-exchange': '',
          'x-routing-key': 'Ndead',
          'x-first-death-exchange': '',
          'x-first-death-queue': 'N',
          'x-first-death-reason': 'rejected',
          'x-last-death-exchange': '',
          'x-last-death-queue': 'N',
          'x-last-death-reason': 'rejected',
        },
        [
          {
            queue: 'N',
            reason: 'rejected',
            count: 1,
            'first-time': true,
            'last-time': true,
            exchange: '',
            'routing-keys': ['N'],
          },
        ],
      ],
      reason: 'no x-delivery-count and x-acquired-count from the first queue',
    },
    'rhea/stream: SQL filter': { outcome: ['link', 'amqp:not-implemented'], reason: 'not supported' },
    'conversion/to 0-9-1: two data sections': {
      outcome: { content: '0x005375a00161005375a00162', type: 'amqp-1.0' },
      reason: 'the bare message must stay unchanged',
    },
    'conversion/to 0-9-1: string value': { outcome: { content: '0x61' }, reason: 'every protocol can read the text' },
    'conversion/to 0-9-1: binary value': { outcome: { content: '0x61' }, reason: 'every protocol can read the bytes' },
    'conversion/to 0-9-1: not durable': {
      outcome: { deliveryMode: 1 },
      reason: 'without a mode, a record counts as persistent',
    },
    'conversion/to 0-9-1: application properties': {
      outcome: {
        string: 'é',
        symbol: 's',
        boolean: true,
        byte: -1,
        ubyte: 200,
        short: -2,
        ushort: 60000,
        int: -3,
        uint: 4000000000,
        long: -5000000000000,
        ulong: 5000000000000,
        float: 0.5,
        double: 0.1,
        timestamp: { '!': 'timestamp', value: 1700000000 },
        binary: '0xff',
        nothing: null,
      },
      reason: 'RabbitMQ turns a binary property into a string',
    },
    'conversion/from 0-9-1: headers': {
      outcome: {
        application_properties: {
          string: 'é',
          int: -3,
          long: 5000000000000,
          double: 0.1,
          boolean: true,
          nothing: null,
          binary: '0xff',
          timestamp: '2023-11-14T22:13:20.000Z',
        },
        message_annotations: {
          'x-exchange': '',
          'x-routing-key': 'N',
          'x-text': 'a',
          'x-list': [1, 'b'],
          'x-table': { k: true },
        },
      },
      reason: "rhea reads RabbitMQ's encoding of true as 1",
    },
    'proton/body: none': { outcome: 'None', reason: 'RabbitMQ requires a body section' },
    'proton/selector': { outcome: 2, reason: 'RabbitMQ ignores the selector' },
    'proton/dynamic reply address': { outcome: true, reason: 'RabbitMQ requires the capability temporary-queue' },
    'rabbitmq-java/stream: SQL': { outcome: 'AmqpResourceClosedException', reason: 'not supported' },
  },
  start: async (nodes) => {
    const cluster = await startCluster({ faults: false, nodes, protocols: 'amqp' });
    return { addresses: cluster.nodes.map(({ amqp = '' }) => amqp), close: () => cluster.stop() };
  },
});
