/** The simulated world's face. Outsiders import this file only. */
export { World, SimulationError } from './world.ts';
export type { RunLimits, WorldOptions } from './world.ts';
export { BlockingProcess } from './blocking-process.ts';
export { clockReadings, EventLoop } from './event-loop.ts';
export type { WorkMeter } from './event-loop.ts';
export { Machine } from './machine.ts';
export type { Exit } from './machine.ts';
export { SimNetwork } from './sim-network.ts';
export type { LinkTroubles, NetworkLinks } from './network-links.ts';
export type { Bottleneck, LinkShape } from './bottleneck.ts';
export type { CutKind } from './sim-pipe.ts';
export { SimDisk } from './sim-disk.ts';
export type { DiskWatch } from './sim-disk.ts';
export {
  copyAtRest,
  createAtRest,
  overwriteAtRest,
  removeAtRest,
  removeTreeAtRest,
  revertAtRest,
  spoilSectors,
  swapAtRest,
} from './disk-damage.ts';
export type { DiskFault, DiskOperation, Latency } from './disk-faults.ts';
export type { CrashMode } from './disk-tree.ts';
export { LifeEnded } from './life.ts';
export type { LifeWatch } from './event-queue.ts';
export { SimStore } from './sim-store.ts';
export type { SimObjects, StoreCondition, StoreFault, StoreOperation, StoreRequest } from './sim-store.ts';
export { Trace } from './trace.ts';
export { TrapError } from './traps.ts';
export { SILENT_DAMAGE_KINDS } from './sim-key-value.ts';
export type { SilentDamage } from './sim-key-value.ts';
