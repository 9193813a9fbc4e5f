/** Public API of the queue engine. The other modules of this layer have their own `index.ts`. */
export * from './machine/index.ts';
export * from './partition/index.ts';
