/** The composite types of AMQP 1.0: each one's descriptor code, and its fields in order. `!` marks a mandatory field. */

const TERMINUS = {
  address: 'string',
  durable: 'uint',
  expiryPolicy: 'symbol',
  timeout: 'uint',
  dynamic: 'boolean',
  dynamicNodeProperties: 'fields',
} as const;

const CAPABILITIES = { offeredCapabilities: 'symbols', desiredCapabilities: 'symbols', properties: 'fields' } as const;

export const COMPOSITES = {
  open: [
    0x10,
    {
      containerId: 'string!',
      hostname: 'string',
      maxFrameSize: 'uint',
      channelMax: 'ushort',
      idleTimeOut: 'uint',
      outgoingLocales: 'symbols',
      incomingLocales: 'symbols',
      ...CAPABILITIES,
    },
  ],
  begin: [
    0x11,
    {
      remoteChannel: 'ushort',
      nextOutgoingId: 'uint!',
      incomingWindow: 'uint!',
      outgoingWindow: 'uint!',
      handleMax: 'uint',
      ...CAPABILITIES,
    },
  ],
  attach: [
    0x12,
    {
      name: 'string!',
      handle: 'uint!',
      isReceiver: 'boolean!',
      sndSettleMode: 'ubyte',
      rcvSettleMode: 'ubyte',
      source: 'composite',
      target: 'composite',
      unsettled: 'any',
      incompleteUnsettled: 'boolean',
      initialDeliveryCount: 'uint',
      maxMessageSize: 'ulong',
      ...CAPABILITIES,
    },
  ],
  flow: [
    0x13,
    {
      nextIncomingId: 'uint',
      incomingWindow: 'uint!',
      nextOutgoingId: 'uint!',
      outgoingWindow: 'uint!',
      handle: 'uint',
      deliveryCount: 'uint',
      linkCredit: 'uint',
      available: 'uint',
      drain: 'boolean',
      echo: 'boolean',
      properties: 'fields',
    },
  ],
  transfer: [
    0x14,
    {
      handle: 'uint!',
      deliveryId: 'uint',
      deliveryTag: 'unread',
      messageFormat: 'uint',
      settled: 'boolean',
      more: 'boolean',
      rcvSettleMode: 'ubyte',
      state: 'composite',
      resume: 'boolean',
      aborted: 'boolean',
    },
  ],
  disposition: [0x15, { isReceiver: 'boolean!', first: 'uint!', last: 'uint', settled: 'boolean', state: 'composite' }],
  detach: [0x16, { handle: 'uint!', closed: 'boolean', error: 'composite' }],
  end: [0x17, { error: 'composite' }],
  close: [0x18, { error: 'composite' }],
  error: [0x1d, { condition: 'symbol!', description: 'string', info: 'fields' }],

  received: [0x23, { sectionNumber: 'uint!', sectionOffset: 'ulong!' }],
  accepted: [0x24, {}],
  rejected: [0x25, { error: 'composite' }],
  released: [0x26, {}],
  modified: [0x27, { deliveryFailed: 'boolean', undeliverableHere: 'boolean', messageAnnotations: 'any' }],
  source: [
    0x28,
    {
      ...TERMINUS,
      distributionMode: 'symbol',
      filter: 'fields',
      defaultOutcome: 'composite',
      outcomes: 'symbols',
      capabilities: 'symbols',
    },
  ],
  target: [0x29, { ...TERMINUS, capabilities: 'symbols' }],

  coordinator: [0x30, { capabilities: 'symbols' }],
  declare: [0x31, { globalId: 'any' }],
  discharge: [0x32, { txnId: 'binary!', fail: 'boolean' }],
  declared: [0x33, { txnId: 'binary!' }],
  'transactional-state': [0x34, { txnId: 'binary!', outcome: 'composite' }],

  'sasl-mechanisms': [0x40, { mechanisms: 'symbols!' }],
  'sasl-init': [0x41, { mechanism: 'symbol!', initialResponse: 'binary', hostname: 'string' }],
  'sasl-challenge': [0x42, { challenge: 'binary!' }],
  'sasl-response': [0x43, { response: 'binary!' }],
  'sasl-outcome': [0x44, { code: 'ubyte!', additionalData: 'binary' }],

  header: [
    0x70,
    { durable: 'boolean', priority: 'ubyte', ttl: 'uint', firstAcquirer: 'boolean', deliveryCount: 'uint' },
  ],
  properties: [
    0x73,
    {
      messageId: 'any',
      userId: 'binary',
      to: 'string',
      subject: 'string',
      replyTo: 'string',
      correlationId: 'any',
      contentType: 'symbol',
      contentEncoding: 'symbol',
      absoluteExpiryTime: 'timestamp',
      creationTime: 'timestamp',
      groupId: 'string',
      groupSequence: 'uint',
      replyToGroupId: 'string',
    },
  ],
} as const;

/** The descriptor codes of a message's sections, in their order. */
export const Section = {
  header: 0x70,
  deliveryAnnotations: 0x71,
  messageAnnotations: 0x72,
  properties: 0x73,
  applicationProperties: 0x74,
  data: 0x75,
  sequence: 0x76,
  value: 0x77,
  footer: 0x78,
} as const;

/** A descriptor may be a symbol instead of its code. */
export const DESCRIPTOR_CODES: ReadonlyMap<string, number> = new Map([
  ...Object.entries(COMPOSITES).map(([kind, [code]]): [string, number] => [`amqp:${kind}:list`, code]),
  ['amqp:delivery-annotations:map', Section.deliveryAnnotations],
  ['amqp:message-annotations:map', Section.messageAnnotations],
  ['amqp:application-properties:map', Section.applicationProperties],
  ['amqp:data:binary', Section.data],
  ['amqp:amqp-sequence:list', Section.sequence],
  ['amqp:amqp-value:*', Section.value],
  ['amqp:footer:map', Section.footer],
]);

export const SettleMode = { unsettled: 0, settled: 1, mixed: 2 } as const;
export const ReceiverSettleMode = { first: 0, second: 1 } as const;
export const SaslCode = { ok: 0, auth: 1, temporary: 4 } as const;
