/** The commands of OpenWire 10 to 12, which have the same fields. They are listed in their order on the wire. */
import {
  byte,
  bytes,
  constant,
  flag,
  id,
  int,
  long,
  name,
  oneOf,
  optional,
  path,
  record,
  required,
  string,
  struct,
  unsupported,
} from './fields.ts';
import type { ValueOf } from './fields.ts';

export const VERSIONS = { min: 10, max: 12 } as const;
export const ACK = {
  delivered: 0,
  poison: 1,
  standard: 2,
  redelivered: 3,
  individual: 4,
  unmatched: 5,
  expired: 6,
} as const;
/** The other operations belong to XA. */
export const TRANSACTION = { begin: 0, commit: 2, rollback: 4 } as const;
export const DESTINATION = { add: 0, remove: 1 } as const;

const destination = struct({ queue: 100, topic: 101, 'temp-queue': 102, 'temp-topic': 103 }, { name });
const connectionId = struct({ ConnectionId: 120 }, { connection: id });
const sessionId = struct({ SessionId: 121 }, { connection: id, session: long });
const consumerId = struct({ ConsumerId: 122 }, { connection: id, session: long, value: long });
const producerId = struct({ ProducerId: 123 }, { connection: id, value: long, session: long });
const brokerId = optional(struct({ BrokerId: 124 }, { value: string }));
const messageId = struct(
  { MessageId: 110 },
  { text: string, producerId: required(producerId), sequence: long, brokerSequence: long },
);
const transactionId = optional(
  oneOf(
    struct({ local: 111 }, { value: long, connectionId: optional(connectionId) }),
    struct({ xa: 112 }, { format: int, global: bytes, branch: bytes }),
  ),
);
const exception = optional(record({ className: string, message: string }));
const brokerPath = path(brokerId);
const networkField = unsupported('networks of brokers');
const header = { commandId: int, responseRequired: flag };

const destinationInfo = struct(
  { DestinationInfo: 8 },
  {
    ...header,
    connectionId: optional(connectionId),
    destination: required(destination),
    operation: byte,
    timeout: long,
    brokerPath,
  },
);

const messageFields = {
  ...header,
  producerId: optional(producerId),
  destination: required(destination),
  transactionId,
  originalDestination: optional(destination),
  messageId: required(messageId),
  originalTransactionId: transactionId,
  groupId: string,
  groupSequence: int,
  correlationId: string,
  persistent: flag,
  expiration: long,
  priority: byte,
  replyTo: optional(destination),
  timestamp: long,
  type: string,
  content: bytes,
  properties: bytes,
  advisory: optional(destinationInfo),
  targetConsumerId: optional(consumerId),
  compressed: flag,
  redeliveries: int,
  brokerPath,
  arrival: long,
  userId: string,
  fromBridge: flag,
  droppable: flag,
  cluster: brokerPath,
  brokerInTime: long,
  brokerOutTime: long,
  firstOfGroup: flag,
};
export const BODY_TYPES = { empty: 23, bytes: 24, map: 25, object: 26, stream: 27, text: 28 } as const;
const message = struct(BODY_TYPES, messageFields);

export const command = oneOf(
  struct({ WireFormatInfo: 1 }, { magic: constant('ActiveMQ'), version: int, properties: bytes }),
  struct(
    { BrokerInfo: 2 },
    {
      ...header,
      brokerId,
      url: string,
      peers: path(networkField),
      name: string,
      slave: flag,
      master: flag,
      faultTolerant: flag,
      duplex: flag,
      network: flag,
      connection: long,
      uploadUrl: string,
      networkProperties: string,
    },
  ),
  struct(
    { ConnectionInfo: 3 },
    {
      ...header,
      connectionId: required(connectionId),
      clientId: string,
      password: string,
      user: string,
      brokerPath,
      masterConnector: flag,
      manageable: flag,
      clientMaster: flag,
      faultTolerant: flag,
      failoverReconnect: flag,
      clientIp: string,
    },
  ),
  struct({ SessionInfo: 4 }, { ...header, sessionId: required(sessionId) }),
  struct(
    { ConsumerInfo: 5 },
    {
      ...header,
      consumerId: required(consumerId),
      browser: flag,
      destination: required(destination),
      prefetch: int,
      pendingLimit: int,
      dispatchAsync: flag,
      selector: string,
      clientId: string,
      subscriptionName: string,
      noLocal: flag,
      exclusive: flag,
      retroactive: flag,
      priority: byte,
      brokerPath,
      predicate: networkField,
      networkSubscription: flag,
      optimizedAcknowledge: flag,
      noRangeAcks: flag,
      consumerPath: path(optional(consumerId)),
    },
  ),
  struct(
    { ProducerInfo: 6 },
    {
      ...header,
      producerId: required(producerId),
      destination: optional(destination),
      brokerPath,
      dispatchAsync: flag,
      windowSize: int,
    },
  ),
  struct({ TransactionInfo: 7 }, { ...header, connectionId: optional(connectionId), transactionId, operation: byte }),
  destinationInfo,
  struct(
    { RemoveSubscriptionInfo: 9 },
    { ...header, connectionId: optional(connectionId), subscriptionName: name, clientId: string },
  ),
  struct({ KeepAliveInfo: 10 }, header),
  struct({ ShutdownInfo: 11 }, header),
  struct(
    { RemoveInfo: 12 },
    { ...header, id: required(oneOf(connectionId, sessionId, consumerId, producerId)), lastDelivered: long },
  ),
  struct({ ConnectionError: 16 }, { ...header, exception, connectionId: optional(connectionId) }),
  struct(
    { ConsumerControl: 17 },
    {
      ...header,
      destination: optional(destination),
      close: flag,
      consumerId: required(consumerId),
      prefetch: int,
      flush: flag,
      start: flag,
      stop: flag,
    },
  ),
  struct(
    { ConnectionControl: 18 },
    {
      ...header,
      close: flag,
      exit: flag,
      faultTolerant: flag,
      resume: flag,
      suspend: flag,
      brokers: string,
      reconnectTo: string,
      rebalance: flag,
      token: bytes,
    },
  ),
  struct({ ProducerAck: 19 }, { ...header, producerId: required(producerId), size: int }),
  struct(
    { MessagePull: 20 },
    {
      ...header,
      consumerId: required(consumerId),
      destination: optional(destination),
      timeout: long,
      correlationId: string,
      messageId: optional(messageId),
    },
  ),
  struct(
    { MessageDispatch: 21 },
    {
      ...header,
      consumerId: required(consumerId),
      destination: optional(destination),
      message: optional(message),
      redeliveries: int,
    },
  ),
  struct(
    { MessageAck: 22 },
    {
      ...header,
      destination: optional(destination),
      transactionId,
      consumerId: required(consumerId),
      ackType: byte,
      first: optional(messageId),
      last: required(messageId),
      count: int,
      poisonCause: exception,
    },
  ),
  message,
  struct({ blob: 29 }, { ...messageFields, url: string, mimeType: string, deletedByBroker: flag }),
  struct({ Response: 30 }, { ...header, correlationId: int }),
  struct({ ExceptionResponse: 31 }, { ...header, correlationId: int, exception }),
);

export type Command = ValueOf<typeof command>;
export type CommandOf<Kind extends Command['kind']> = Extract<Command, { readonly kind: Kind }>;
export type Message = ValueOf<typeof message> | CommandOf<'blob'>;
export type Destination = ValueOf<typeof destination>;
export type MessageId = ValueOf<typeof messageId>;
export type ConsumerId = ValueOf<typeof consumerId>;
export type TransactionId = NonNullable<ValueOf<typeof transactionId>>;

/** A structure to encode. Fields that it leaves out are zero, false or null. */
export type Draft<Of = Command> = Of extends { readonly kind: string }
  ? Pick<Of, 'kind'> & { readonly [Name in keyof Of]?: Draft<Of[Name]> }
  : Of;
export type MessageDraft = Draft<ValueOf<typeof message>>;
