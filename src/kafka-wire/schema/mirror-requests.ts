/** Flotilla's own requests for mirrors. The notation is explained in `field.ts`. */
import { struct } from './field.ts';
import type { ApiSchema } from './field.ts';
import { FIRST, STATUS } from './queue-requests.ts';

/** `reason` tells apart the refusals that share an error code. */
const CHANGE_STATUS = { ...STATUS, reason: 'string 0+ tag 0' } as const;

/** Creates a mirror or, with `replace`, replaces the settings of one. */
export const mirrorSet = {
  key: 21_060,
  name: 'MirrorSet',
  ...FIRST,
  request: {
    name: 'string',
    replace: 'bool',
    bootstrap: 'string[]',
    topics: 'string',
    exclude: 'string?',
    groups: 'string',
    ignoreConfigs: 'string[]',
    /** -1: the cluster's default. */
    replicationFactor: 'int16',
    sasl: struct('{}?', { mechanism: 'string', user: 'string', password: 'string' }),
    /** The contents of PEM files. */
    tls: struct('{}?', { ca: 'bytes?', cert: 'bytes?', key: 'bytes?' }),
    secret: 'string? 0+ tag 0 = null',
  },
  response: CHANGE_STATUS,
} as const satisfies ApiSchema;

export const mirrorControl = {
  key: 21_061,
  name: 'MirrorControl',
  ...FIRST,
  /** `action` is `pause`, `resume`, `promote`, `force-promote`, `delete` or `delete-with-topics`. */
  request: { name: 'string', action: 'string' },
  response: CHANGE_STATUS,
} as const satisfies ApiSchema;

/** With a name, the `MirrorStatus` of that mirror. Without, the `MirrorSummary` of each. */
export const mirrorDescribe = {
  key: 21_062,
  name: 'MirrorDescribe',
  ...FIRST,
  request: { name: 'string?' },
  response: { ...STATUS, json: 'bytes? = null' },
} as const satisfies ApiSchema;
