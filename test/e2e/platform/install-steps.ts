/**
 * Steps of the `platform` task that run the commands of docs/start/install.md with the newest npm, pnpm and Yarn for this Node.
 * They are in no suite, because a release of a package manager can break them on any day.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { node, npmScript, PATIENCE_MS } from './project.ts';

/** Set by `main.ts`. */
const checkout = process.env['PLATFORM_CHECKOUT'] ?? '';
const folder = resolve('managers');
const tools = join(folder, 'tools');
const MANAGERS = { npm: 'npm', pnpm: 'pnpm', yarn: '@yarnpkg/cli-dist' };

const APPLICATION = `import { connect } from 'flotilla/client';
import { openLog } from 'flotilla/log';
import { manualCluster, startCluster } from 'flotilla/testing';

const cluster = await startCluster({ nodes: 1, protocols: ['stomp'] });
const client = await connect(cluster.bootstrap);
const queue = await client.queue('jobs', { keepResults: '1h' });
queue.work(new URL('./handler.mjs', import.meta.url));
console.log(await queue.result(await queue.send('job')), typeof openLog);
await client.close();
await cluster.stop();

const manual = await manualCluster({ slots: 1 });
await manual.start(1).ready();
await manual.stop();

(await startCluster({ clock: 'virtual', seed: 1 })).close();`;
const HANDLER = "import { connect } from 'flotilla/client'; export default () => typeof connect;";

function sh(cwd: string, line: string): string {
  const ran = spawnSync('sh', ['-c', line], {
    cwd,
    env: {
      ...process.env,
      PATH: join(tools, 'node_modules/.bin') + delimiter + process.env['PATH'],
      YARN_GLOBAL_FOLDER: join(folder, 'yarn'),
      YARN_ENABLE_TELEMETRY: '0',
    },
    encoding: 'utf8',
    timeout: 15 * PATIENCE_MS,
    maxBuffer: 2 ** 28,
  });
  assert.ifError(ran.error);
  assert(ran.status === 0, `${line} exited with ${ran.status}\n${ran.stdout.slice(-3000)}${ran.stderr.slice(-3000)}`);
  return ran.stdout.trim();
}

/** For the range `*`, npm picks the newest version whose `engines` allow this Node. */
function installManagers(): void {
  if (existsSync(tools)) return;
  node([npmScript(), 'install', '--prefix', tools, ...Object.values(MANAGERS).map((name) => `${name}@*`)]);
  for (const name of Object.keys(MANAGERS)) console.log(`        ${name} ${sh(tools, `${name} --version`)}`);
}

/** The commands in the code blocks of one section. */
function commandsUnder(heading: string, manager: string): readonly string[] {
  const sections = readFileSync(join(checkout, 'docs/start/install.md'), 'utf8').split(/^## /m);
  const lines = (sections.find((each) => each.startsWith(heading)) ?? '').split('\n');
  const commands = lines.filter((line) => line.startsWith(`${manager} `) && !line.endsWith('.'));
  assert(commands.length > 0, `install.md has no ${manager} command under ${heading}`);
  return commands.map((line) => line.replace(/\s+# .*/, ''));
}

function installIn(commands: readonly string[]): string {
  const project = mkdtempSync(join(folder, 'my project '));
  writeFileSync(join(project, 'package.json'), '{"name":"user","private":true}\n');
  for (const command of commands) sh(project, command);
  return project;
}

function use(project: string, manager: string): void {
  writeFileSync(join(project, 'app.mjs'), APPLICATION);
  writeFileSync(join(project, 'handler.mjs'), HANDLER);
  assert.equal(sh(project, `${manager === 'yarn' ? 'yarn ' : ''}node app.mjs`), 'function function');
  assert.match(sh(project, `${manager === 'npm' ? 'npx --no --' : manager} flotilla --version`), /\d+\.\d+\.\d+/);
}

function fromTarball(manager: string): void {
  installManagers();
  const tarball = join(folder, '..', process.argv[2] ?? '');
  const commands = commandsUnder('From a tarball', manager);
  use(installIn(commands.map((line) => line.replace(/path\/to\/\S+/, `'${tarball}'`))), manager);
}

/** A repository of the working tree, so that uncommitted changes are tested too. */
function fromGit(manager: string): void {
  installManagers();
  const clone = join(folder, 'clone');
  if (!existsSync(clone)) {
    for (const file of sh(checkout, 'git ls-files --cached --others --exclude-standard').split('\n'))
      if (!file.startsWith('test/') && existsSync(join(checkout, file)))
        cpSync(join(checkout, file), join(clone, file));
    sh(
      clone,
      'git init && git add . && git -c user.name=test -c user.email=test@example.org commit -qnm test --no-gpg-sign',
    );
  }
  const commit = sh(clone, 'git rev-parse HEAD');
  const commands = commandsUnder('From a git URL', manager).map((line) =>
    line.replaceAll('/path/to/clone', pathToFileURL(clone).pathname).replaceAll('COMMIT', commit),
  );
  use(installIn(commands), manager);
}

function offline(): void {
  installManagers();
  const packed = join(folder, 'packed');
  mkdirSync(packed);
  const [packOther, installOther, installClient] = commandsUnder('Offline', 'npm');
  for (const command of ['npm pack', 'npm run pack:client --', 'npm run pack:offline --', packOther])
    sh(checkout, `${command} --pack-destination '${packed}'`);
  const install = (line = ''): string =>
    installIn([`${line.replace(/\.\/(\S+)/, `'${packed}/$1'`)} --cache empty-cache`]);
  install(installOther);
  sh(install(installClient), 'node --require flotilla-client --eval 0');
  const own = readdirSync(packed).find((name) => name.endsWith(`-${process.platform}-${process.arch}.tgz`));
  use(install(`npm install --offline ./${own}`), 'npm');
}

export const INSTALL_STEPS = {
  npm: () => fromTarball('npm'),
  pnpm: () => fromTarball('pnpm'),
  yarn: () => fromTarball('yarn'),
  'npm-git': () => fromGit('npm'),
  'pnpm-git': () => fromGit('pnpm'),
  offline,
};
