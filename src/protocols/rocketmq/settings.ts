/** The settings that the remoting and the gRPC listener share. Either may be enabled without the other. */
import type { NodeServices } from '../index.ts';

/** RocketMQ's limit for all properties of a message, as they are encoded. */
export const PROPERTIES_BYTES_MAX = 32_767;

export interface RocketSettings {
  readonly messageBytesMax: number;
  readonly credentialsFile: string | null;
}

export function rocketSettings({ options }: NodeServices): RocketSettings {
  const text = (wanted: string): string | null =>
    options.config.settings.find(({ key }) => key === wanted)?.value ?? null;
  return {
    messageBytesMax: Number(text('rocketmq.max.message.bytes')),
    credentialsFile: text('rocketmq.credentials.file'),
  };
}
