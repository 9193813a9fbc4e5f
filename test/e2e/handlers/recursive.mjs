/** A handler module that starts a worker, as one does that imports its main program. The query is the cluster's address. */
import { connect } from 'flotilla/client';

const client = await connect(new URL(import.meta.url).search.slice(1));
(await client.queue('recursive')).work(new URL('./threaded.mjs', import.meta.url));
