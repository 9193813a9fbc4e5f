/** Kafka's numbers for the kinds of resource that have configs, and the error for the one that is not supported. */
export const TOPIC = 2;
export const BROKER = 4;
export const CLIENT_METRICS = 16;
export const GROUP = 32;

export const NO_CLIENT_METRICS =
  'client metrics (KIP-714) are not supported; collect metrics from the clients directly';
