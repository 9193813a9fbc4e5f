/**
 * `npm run task -- matrix [DIMENSION...] [OPERATION...]`: what each queue operation costs for each item that it handles, at size N and
 * at 10 N of each dimension. Exits with 1 if a cost more than doubles. The counts repeat exactly.
 *
 * `npm run task -- matrix turns [DIMENSION...] [OPERATION...]`: the most visits in one turn of a node, and while a quiet request waits.
 */
import { runMatrix } from './program.ts';

process.exitCode = await runMatrix(process.argv.slice(2), (text) => process.stdout.write(text));
