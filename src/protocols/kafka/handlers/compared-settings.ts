/** The settings that a backup records and a restore compares: those that decide what is kept, and who may use it. None is secret. */
import { TOPIC_CONFIGS } from '../../../cluster/metadata/index.ts';
import type { NodeValues } from '../../../cluster/metadata/index.ts';

const KEYS = [
  ...TOPIC_CONFIGS.flatMap(({ clusterKey }) => clusterKey ?? []),
  'auto.create.topics.enable',
  'num.partitions',
  'offsets.retention.minutes',
  'transaction.max.timeout.ms',
  'remote.storage.location',
  'protocols',
  'security.protocol',
  'listener.security.protocol.map',
  'ssl.client.auth',
  'listener.ssl.client.auth.map',
  'ssl.principal.mapping.rules',
  'authorizer',
  'super.users',
  'allow.everyone.if.no.acl.found',
  'admin.api',
  'amqp.guest.loopback.only',
  'beanstalk.principal',
  'sasl.enabled.mechanisms',
  'sasl.oauthbearer.expected.issuer',
  'sasl.oauthbearer.expected.audience',
  'sasl.oauthbearer.sub.claim.name',
];

interface ComparedSetting {
  readonly key: string;
  /** Empty if it is not set. */
  readonly value: string;
  readonly dynamic: boolean;
}

/** @param dynamic the cluster's configs, which override the node's values */
export function comparedSettings(
  values: NodeValues,
  dynamic: ReadonlyMap<string, string> = new Map(),
): readonly ComparedSetting[] {
  const settings = KEYS.filter((key) => values.has(key) || dynamic.has(key)).map((key) => ({
    key,
    value: dynamic.get(key) ?? values.get(key)?.value ?? '',
    dynamic: dynamic.has(key),
  }));
  // A listener's name can select its security. Its address is expected to differ.
  const listeners = values.get('listeners')?.value?.replaceAll(/:\/\/[^,]*/g, '') ?? '';
  return [...settings, { key: 'listeners', value: listeners, dynamic: false }];
}
