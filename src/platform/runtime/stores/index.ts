/** The real `ObjectStore`s. The build gives them a bundle of their own, which is loaded when a store is first opened. */
export { createDirectory } from './directory-files.ts';
export { openStore } from './open-store.ts';
