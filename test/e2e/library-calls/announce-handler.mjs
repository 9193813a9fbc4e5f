/** Preloaded into an example: prints a line once it has installed a signal handler and has had a moment to start its work. */
process.on('newListener', (event) => {
  if (event === 'SIGINT' || event === 'SIGTERM') setTimeout(() => console.log('handles a signal'), 500);
});
