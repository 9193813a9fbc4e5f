/** The face of reports: what a run looked like. */
export { NodeRecorder } from './node-recorder.ts';
export { pageOf } from './page.ts';
export type { DrawnDecision, Lead, Operation, Picture, Sent, Span } from './picture.ts';
export { Recorder } from './recorder.ts';
export { sizesPage } from './sizes-page.ts';
export type { SizeSeries } from './sizes-page.ts';
export { textOf } from './text.ts';
