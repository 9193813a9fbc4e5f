/** Public API of ActiveMQ's conventions, which the STOMP and OpenWire adapters share. */
export * from './headers.ts';
export * from './names.ts';
export * from './queues.ts';
