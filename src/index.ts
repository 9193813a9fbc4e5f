/** The library's face: `import … from 'flotilla'`. */
export type {
  Clock,
  CloseReason,
  Connection,
  ConnectionHandler,
  Disk,
  Host,
  KeyValueOpener,
  Listener,
  ListenErrorKind,
  LogFields,
  LogLevel,
  LogSink,
  Network,
  Ports,
  Random,
  Timer,
  TopicPatterns,
} from './platform/ports/index.ts';
export { formatAddress, ListenError } from './platform/ports/index.ts';
export { VERSION } from './version.ts';
