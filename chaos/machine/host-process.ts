/**
 * Shields the process of a test runner from the simulator's traps, and restores it afterwards.
 *
 * Runners replace `console` and `Error.prepareStackTrace` with code that reads clocks and files. Inside a simulated event that would
 * look like a fault of the machine under test.
 */
import { format } from 'node:util';
import { nextTurn, removeTraps, untrapped } from '../sim/traps.ts';

const CONSOLE_METHODS = ['log', 'info', 'warn', 'error', 'debug'] as const;
const PLACE = Symbol.for('flotilla.checkMachine');

/** Runs `work` after all earlier ones have ended, because each changes and restores the same globals. */
export function inShieldedProcess<T>(work: () => Promise<T>): Promise<T> {
  const earlier = (Reflect.get(globalThis, PLACE) as Promise<unknown> | undefined) ?? Promise.resolve();
  const done = earlier.then(async () => {
    const restorers = [deferConsole(), shieldStackTraces(), removeTraps];
    try {
      return await work();
    } finally {
      for (const restore of restorers) restore();
    }
  });
  Reflect.set(globalThis, PLACE, Promise.allSettled([done]));
  return done;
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
