#!/usr/bin/env node
/** The entry point of a production node, `dist/bin/node.js`. It passes no hooks, so no fault can be injected. */
import { runNode } from '../node-main.ts';

// Not awaited at the top: the bundle is a CommonJS module, which starts 10 ms sooner. The code cache reads this export.
export const warmedUp = runNode();
