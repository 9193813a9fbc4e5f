/** Doubles a number. It never finishes 0, and leaves a timer running in its thread, as a connection pool would. */
setInterval(() => undefined, 1000);

// oxlint-disable-next-line import/no-default-export -- work() runs the default export of a module
export default async function double(job) {
  await job.progress(50);
  return job.json() === 0 ? new Promise(() => undefined) : job.json() * 2;
}
