/** Answers a client's WireFormatInfo. Each encoding option needs the consent of both sides, and this side gives none. */
import { VERSION } from '../../version.ts';
import { decodeProperties, encodeProperties, FRAME_BYTES_MAX, property, VERSIONS } from './codec/index.ts';
import type { CommandOf, Draft } from './codec/index.ts';
import { refusal } from './outcome.ts';
import type { Refusal } from './outcome.ts';

const DECLINED = ['TightEncodingEnabled', 'CacheEnabled', 'StackTraceEnabled', 'SizePrefixDisabled'];
const INACTIVITY = 'MaxInactivityDuration';
/** The protocol spells it so. */
const INITIAL_DELAY = 'MaxInactivityDurationInitalDelay';
const INACTIVITY_MIN_MS = 300;
const TIMER_MAX_MS = 2 ** 31 - 1;

export interface Negotiated {
  readonly greeting: readonly Draft[];
  /** The client's choice. 0: neither side sends keep-alives. */
  readonly inactivityMs: number;
  /** The client sends none before this. */
  readonly initialDelayMs: number;
}

export function negotiate({ version, properties }: CommandOf<'WireFormatInfo'>, node: number): Negotiated | Refusal {
  if (version < VERSIONS.min)
    return refusal(
      'unsupported',
      `OpenWire version ${version} is not supported; use a client with version ${VERSIONS.min} or later`,
    );
  const offered = decodeProperties(properties);
  if (typeof offered === 'string') return refusal('invalid', `malformed WireFormatInfo: ${offered}`);
  const duration = (wanted: string): number => {
    const value = Math.floor(Number(offered.find(({ name }) => name === wanted)?.value?.toString()));
    return value > 0 ? Math.min(value, TIMER_MAX_MS) : 0;
  };
  const inactivityMs = duration(INACTIVITY) && Math.max(duration(INACTIVITY), INACTIVITY_MIN_MS);
  const initialDelayMs = duration(INITIAL_DELAY);
  const own = encodeProperties([
    ...DECLINED.map((name) => property(name, 'boolean', false)),
    property('TcpNoDelayEnabled', 'boolean', true),
    property(INACTIVITY, 'long', inactivityMs),
    property(INITIAL_DELAY, 'long', initialDelayMs),
    property('MaxFrameSize', 'long', FRAME_BYTES_MAX),
    property('ProviderName', 'string', 'Flotilla'),
    property('ProviderVersion', 'string', VERSION),
  ]);
  const name = `flotilla-${node}`;
  const greeting: Draft[] = [
    { kind: 'WireFormatInfo', version: Math.min(version, VERSIONS.max), properties: own },
    { kind: 'BrokerInfo', brokerId: { kind: 'BrokerId', value: name }, name },
  ];
  return { greeting, inactivityMs, initialDelayMs };
}
