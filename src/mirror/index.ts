/** Public API of mirrors. Only types: the code is in `engine/`, which a node loads with its first mirror. */
export type { MirrorEngine, MirrorHost, MirrorRequests, MirrorResult, MirrorService } from './service.ts';
