/** Preloaded into a node: prints a line for each `sendfile` that has sent bytes. */
const dlopen = process.dlopen.bind(process);

process.dlopen = (module, path, ...flags) => {
  dlopen(module, path, ...flags);
  if (!path.includes('ffi-rs')) return;
  const addon = module.exports;
  const load = (call) => {
    const result = addon.load(call);
    if (call.funcName === 'sendfile')
      void Promise.resolve(result).then(
        ({ value }) => value > 0 && console.error(`sendfile in process ${process.pid}.`),
      );
    return result;
  };
  module.exports = { ...addon, load };
};
