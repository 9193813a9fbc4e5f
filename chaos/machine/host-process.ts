/**
 * Shields the process of a test runner from the simulator's traps, and restores it afterwards.
 *
 * Runners replace `console` and `Error.prepareStackTrace` with code that reads clocks and files. Inside a simulated event that would
 * look like a fault of the machine under test.
 */
import { format } from 'node:util';
import { runInThisContext } from 'node:vm';
import { nextTurn, removeTraps, untrapped } from '../sim/traps.ts';

const CONSOLE_METHODS = ['log', 'info', 'warn', 'error', 'debug'] as const;
const PLACE = Symbol.for('flotilla.checkMachine');

/** The first two never have the same date. */
const TIME_ZONES = ['Pacific/Kiritimati', 'Pacific/Pago_Pago', 'Asia/Kathmandu'];

/** Gives the process the time zone of a node, and returns its name. It has no effect in a worker thread. */
export type EnterTimeZone = (node: number) => string;

/** Runs `work` after all earlier ones have ended, because each changes and restores the same globals. */
export function inShieldedProcess<T>(work: (enterTimeZone: EnterTimeZone) => Promise<T>): Promise<T> {
  const earlier = (Reflect.get(globalThis, PLACE) as Promise<unknown> | undefined) ?? Promise.resolve();
  const done = earlier.then(async () => {
    const zones = timeZones();
    const restorers = [zones.restore, deferConsole(), shieldStackTraces(), removeTraps];
    try {
      return await work(zones.enter);
    } finally {
      for (const restore of restorers) restore();
    }
  });
  Reflect.set(globalThis, PLACE, Promise.allSettled([done]));
  return done;
}

function timeZones(): { readonly enter: EnterTimeZone; readonly restore: () => void } {
  // Jest gives tests a copy of the environment.
  const environment = runInThisContext('process.env') as NodeJS.ProcessEnv;
  const original = environment['TZ'];
  return {
    enter(node) {
      const zone = TIME_ZONES[(node - 1) % TIME_ZONES.length] ?? 'UTC';
      if (environment['TZ'] !== zone) environment['TZ'] = zone;
      return zone;
    },
    restore() {
      if (original === undefined) delete environment['TZ'];
      else environment['TZ'] = original;
    },
  };
}

/** Prints between two events. */
function deferConsole(): () => void {
  const originals = CONSOLE_METHODS.map((name) => [name, console[name]] as const);
  for (const [name, print] of originals) {
    console[name] = (...values: unknown[]): void => {
      const text = format(...values);
      nextTurn(() => print.call(console, '%s', text));
    };
  }
  return () => {
    for (const [name, print] of originals) console[name] = print;
  };
}

function shieldStackTraces(): () => void {
  const original = Reflect.get(Error, 'prepareStackTrace') as unknown;
  if (typeof original !== 'function') return () => undefined;
  Error.prepareStackTrace = (error, sites): unknown => untrapped((): unknown => original.call(Error, error, sites));
  return () => void Reflect.set(Error, 'prepareStackTrace', original);
}
