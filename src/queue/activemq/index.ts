/** Public API of ActiveMQ's conventions, which the STOMP, OpenWire and AMQP 1.0 adapters share. */
export * from './browse-cursor.ts';
export * from './client-ids.ts';
export * from './destinations.ts';
export * from './headers.ts';
export * from './names.ts';
export * from './no-local.ts';
export * from './queues.ts';
export * from './rules.ts';
