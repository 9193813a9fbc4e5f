/** Reads a CONNECT frame and builds its response. The server agrees to whatever heart-beats the client asks for, within limits. */
import type { Random } from '../../../raft/index.ts';
import type { Credentials } from '../../server/index.ts';
import { VERSION } from '../../version.ts';
import { quoted, refusal, VERSIONS, wholeNumber } from './frame.ts';
import type { Frame, Header, Refusal, ServerFrame, Version } from './frame.ts';

const INTERVAL_MIN_MS = 100;
const INTERVAL_MAX_MS = 2 ** 31 - 1;

export interface ConnectRequest {
  readonly version: Version;
  readonly credentials: Credentials | null;
  readonly clientId: string | undefined;
  readonly requestId: string | undefined;
  /** 0: no heart-beats in that direction. */
  readonly sendMs: number;
  readonly expectMs: number;
}

export function readConnect({ command, headers }: Frame): ConnectRequest | Refusal {
  if (command !== 'CONNECT' && command !== 'STOMP') return refusal(`expected CONNECT, but got ${command}`);
  const versions = headers.get('accept-version') ?? '1.0';
  const version = VERSIONS.findLast((each) => versions.split(',').some((item) => item.trim() === each));
  if (version === undefined)
    return refusal(`accept-version: ${quoted(versions)} names no supported version; use one of ${VERSIONS.join(', ')}`);
  const beats = headers.get('heart-beat') ?? '0,0';
  const [offered, wanted, ...rest] = beats.split(',').map((part) => wholeNumber(part, INTERVAL_MAX_MS));
  if (offered == null || wanted == null || rest.length > 0)
    return refusal(`heart-beat: ${quoted(beats)} is not two numbers of milliseconds, such as 10000,10000`);
  const [user = '', password = ''] = [headers.get('login'), headers.get('passcode')];
  return {
    version,
    credentials: user === '' && password === '' ? null : { user, password },
    clientId: headers.get('client-id'),
    requestId: headers.get('request-id'),
    sendMs: wanted && Math.max(wanted, INTERVAL_MIN_MS),
    expectMs: offered && Math.max(offered, INTERVAL_MIN_MS),
  };
}

export function connectedFrame({ version, sendMs, expectMs, requestId }: ConnectRequest, random: Random): ServerFrame {
  const headers: Header[] = [
    ['version', version],
    ['heart-beat', `${sendMs},${expectMs}`],
    ['server', `Flotilla/${VERSION}`],
    ['session', Buffer.from(random.bytes(12)).toString('base64url')],
  ];
  if (requestId !== undefined) headers.push(['response-id', requestId]);
  return { command: 'CONNECTED', headers };
}
