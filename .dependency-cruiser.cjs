/**
 * The arrows between rooms and folders; `test/tools/arrows.test.ts` cruises the tree with these rules, and a tree of
 * planted violations to see that each rule still finds what it is for.
 *
 *   raft → nothing      storage → raft      src → storage, raft      chaos, test → anything
 *
 * Outsiders import a folder's `index.ts`. No circles, not of types either.
 */
const rooms = '^(raft|storage|src)/';

/**
 * Faces besides a room's own `index.ts`: inner folders that are a subject of their own, and the real ports, which
 * stay out of the index so that the simulator loads neither node:fs nor LevelDB.
 */
const innerFaces = ['^storage/[^/]+/index\\.ts$', '^storage/(node-disk(|-windows)|level-(key-value|tables))\\.ts$'];

/** The layers of `src/`, from the top. A folder imports only from the rows below its own. */
const layers = [
  ['cli', 'console'],
  ['node'],
  ['protocols'],
  ['backup'],
  ['operations'],
  ['schema'],
  ['server', 'mirror', 'tier'],
  ['coordinators'],
  ['queue'],
  ['partition'],
  ['config'],
  ['security'],
  ['cluster', 'log'],
  ['replication', 'client'],
  ['message'],
  ['kafka-wire'],
  ['platform', 'generated'],
];

/** The same inside `src/queue`. */
const queueLayers = [
  ['activemq'],
  ['routing'],
  ['rocketmq'],
  ['operations'],
  ['forwarding'],
  ['service', 'share'],
  ['engine'],
];

/** Captures the module of a file: a layer, or one folder of a layer that has several modules. */
const moduleOfFile = '^src/((?:platform|replication|cluster|coordinators|protocols|schema|queue)/[^/]+|[^/]+)';

const layerRules = (root, rows, prefix = '') => [
  ...rows.flatMap((row, depth) =>
    row.map((folder) => ({
      name: `${prefix}${folder}-imports-only-lower-layers`,
      comment: 'move the shared code down, or pass it in through an interface.',
      from: { path: `^${root}/${folder}/` },
      to: { path: `^${root}/[^/]+/`, pathNot: `^${root}/(${[folder, ...rows.slice(depth + 1).flat()].join('|')})/` },
    })),
  ),
  {
    name: 'every-folder-has-a-layer',
    comment: 'add the folder to its layers in .dependency-cruiser.cjs.',
    from: { path: `^${root}/[^/]+/`, pathNot: `^${root}/(${rows.flat().join('|')})/` },
    to: {},
  },
];

const forbidden = [
  ...layerRules('src', layers),
  ...layerRules('src/queue', queueLayers, 'queue-'),
  {
    name: 'log-imports-no-broker-code',
    comment:
      'flotilla/log is a library: it and the modules that it imports use only raft, storage, platform and replication.',
    from: { path: '^src/(log|replication/(peer|replica|rpc))/' },
    to: { path: '^src/(client|message|kafka-wire|replication/(kafka|legacy)-rpc)/' },
  },
  {
    name: 'protocols-are-independent',
    comment: 'move what two protocols share into a lower layer.',
    from: { path: '^src/protocols/([^/]+)' },
    to: { path: '^src/protocols/[^/]+/', pathNot: '^src/protocols/$1/' },
  },
  {
    name: 'raft-imports-only-itself',
    comment: 'raft/ is the pure core: move what you need into raft/, or turn the arrow around with a port.',
    from: { path: '^raft/' },
    to: { pathNot: '^raft/' },
  },
  {
    name: 'storage-imports-only-raft',
    comment: 'storage/ knows logs, not what runs on them.',
    from: { path: '^storage/' },
    to: { path: '^(src|chaos|test|scripts)/' },
  },
  {
    name: 'product-imports-no-proof',
    comment: 'nothing that ships imports chaos/ or test/; flotilla/testing is built from chaos/testing.ts.',
    from: { path: rooms },
    to: { path: '^(chaos|test|scripts)/' },
  },
  {
    name: 'through-the-face-of-raft',
    comment: 'import raft/index.ts; export there what outsiders need.',
    from: { path: '^(storage|src)/' },
    to: { path: '^raft/', pathNot: '^raft/index\\.ts$' },
  },
  {
    name: 'through-the-face-of-storage',
    comment: 'import storage/index.ts (or a listed inner face); export there what outsiders need.',
    from: { path: '^src/' },
    to: { path: '^storage/', pathNot: ['^storage/index\\.ts$', ...innerFaces] },
  },
  {
    name: 'through-the-face-of-storage-batch',
    comment: 'import storage/batch/index.ts: the batch format is a subject of its own.',
    from: { path: '^storage/', pathNot: '^storage/batch/' },
    to: { path: '^storage/batch/', pathNot: '^storage/batch/index\\.ts$' },
  },
  {
    name: 'through-the-face-of-a-folder',
    comment: "import the folder's index.ts; export there what outsiders need.",
    from: { path: moduleOfFile, pathNot: '^src/(coordinators|protocols)/[^/]+\\.ts$' },
    to: {
      path: '^src/[^/]+/',
      pathNot: [
        '^src/$1/',
        '/index\\.ts$',
        '^src/kafka-wire/tool\\.ts$',
        '^src/generated/',
        '^src/node/(node-main|real-ports)\\.ts$',
      ],
    },
  },
  {
    name: 'through-the-face-of-a-folder',
    comment: "a layer's own files import each other, and the index.ts of everything else.",
    from: { path: '^src/(coordinators|protocols)/[^/]+\\.ts$' },
    to: { path: '^src/[^/]+/', pathNot: ['^src/$1/[^/]+$', '/index\\.ts$'] },
  },
  {
    name: 'real-ports-only-at-the-edge',
    comment:
      'only src/{node,log}/real-ports.ts, the *-main.ts of src/node, src/client/connect.ts and the CLI construct real ports; everybody else is handed ports.',
    from: {
      path: rooms,
      pathNot: [
        '^src/(platform/runtime/|cli/|client/connect\\.ts$|node/(real-ports|node-main|workers/\\w+-main)\\.ts$)',
        '^src/log/real-ports\\.ts$',
        '^storage/(node-disk|level-key-value)\\.ts$',
      ],
    },
    to: { path: ['^src/platform/runtime/', '^storage/(node-disk(|-windows)|level-key-value)\\.ts$'] },
  },
  {
    name: 'nobody-imports-the-cli',
    comment: 'the CLI is an edge.',
    from: { pathNot: '^(src/cli/|test/)' },
    to: { path: '^src/cli/', pathNot: '^src/cli/log-dump/' },
  },
  {
    name: 'no-circles',
    comment: 'files that need each other are one concept, or a third is missing.',
    from: { path: '^(raft|storage|src|chaos|test/bench|test/fuzz)/' },
    to: { circular: true },
  },
  {
    name: 'imports-resolve',
    comment: 'the imported file or package does not exist.',
    from: {},
    // The package's own exports and `dist` resolve only after a build, and the check runs beside it.
    to: { couldNotResolve: true, pathNot: ['^flotilla/', '^(\\.\\./)+dist/'] },
  },
  {
    name: 'product-needs-no-development-package',
    comment: 'put the package into "dependencies", "peerDependencies" or scripts/inlined-packages.json.',
    from: { path: rooms, pathNot: '^src/console/' },
    to: {
      dependencyTypes: ['npm-dev', 'npm-no-pkg', 'npm-unknown'],
      dependencyTypesNot: ['npm-peer'],
      pathNot: `node_modules/(${require('./scripts/inlined-packages.json').join('|')})/`,
    },
  },
];

module.exports = {
  forbidden: forbidden.map((rule) => ({ severity: 'error', ...rule })),
  options: {
    doNotFollow: { path: 'node_modules' },
    // The parser does not read JSX.
    exclude: { path: '^dist/|\\.tsx$' },
    parser: 'tsc',
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    combinedDependencies: false,
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'require', 'node', 'default', 'types'],
      extensions: ['.ts', '.js', '.mjs', '.cjs', '.d.ts', '.json'],
    },
    skipAnalysisNotInRules: true,
  },
};
