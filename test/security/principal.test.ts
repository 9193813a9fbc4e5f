/** How the host of a client is written in ACLs, audit lines and descriptions. */
import { expect, test } from 'vitest';
import { hostOf } from '../../src/security/index.ts';

// RabbitMQ's `peer_host` and Kafka's client host show it.
test.each([
  ['10.0.0.1:5672', '10.0.0.1'],
  ['[::1]:5672', '::1'],
  ['[fe80::1%eth0]:9092', 'fe80::1%eth0'],
])('the host of %s is %s', (remote, host) => {
  expect(hostOf(remote)).toBe(host);
});
