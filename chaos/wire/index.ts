/** Clients of AMQP 1.0, STOMP, OpenWire, beanstalkd, RocketMQ and the HTTP API for simulated clusters. */
export * from './amqp1-client.ts';
export * from './beanstalk-client.ts';
export { framedHttp2 } from './framed-streams.ts';
export * from './grpc-client.ts';
export * from './http-client.ts';
export * from './http-server.ts';
export * from './openwire-client.ts';
export * from './remoting-client.ts';
export * from './stomp-client.ts';
export * from './wire-client.ts';
