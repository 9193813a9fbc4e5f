/** Clients of STOMP, OpenWire, beanstalkd, RocketMQ and the HTTP API for simulated clusters. */
export * from './beanstalk-client.ts';
export { framedHttp2 } from './framed-streams.ts';
export * from './grpc-client.ts';
export * from './http-client.ts';
export * from './http-server.ts';
export * from './openwire-client.ts';
export * from './remoting-client.ts';
export * from './stomp-client.ts';
export * from './wire-client.ts';
