/** A handler module whose jobs wait for children in their own queue. */
// oxlint-disable-next-line import/no-default-export -- a worker thread runs the default export
export default async function handle(job) {
  if (job.tag === 'child') return Buffer.concat([job.value, Buffer.from(job.headers.h)]);
  if (job.tag === 'bad') return job.waitFor('next', [{ queue: job.topic, value: 1, options: { jobId: 'own' } }]);
  if (job.stage === null) {
    const options = { tag: 'child', headers: { h: Buffer.from('!') }, deliverAt: new Date() };
    const children = [{ a: 1 }, Buffer.from('b')].map((value) => ({ queue: { name: job.topic }, value, options }));
    return job.waitFor('next', children, { state: Buffer.from('state') });
  }
  const results = [job.stage, job.state.toString()];
  for await (const { result } of job.children()) results.push(result.toString());
  return results;
}
