/** An esbuild plugin that resolves the imports which match `filter` to `contents`. What `contents` imports stays external. */
export function substitute(name, filter, contents) {
  return {
    name,
    setup(bundler) {
      bundler.onResolve({ filter, namespace: 'file' }, () => ({ path: name, namespace: name }));
      bundler.onResolve({ filter: /^/, namespace: name }, ({ path }) => ({ path, external: true }));
      bundler.onLoad({ filter: /^/, namespace: name }, () => ({ contents }));
    },
  };
}
