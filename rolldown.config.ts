import {globSync} from 'node:fs'
import {join} from 'node:path'

import {defineConfig} from 'rolldown'

/** oclif loads commands and hooks by the paths of their files. */
const entries = globSync('{commands,hooks}/**/*.ts', {cwd: join(import.meta.dirname, 'src')})
  .map((file) => file.replaceAll('\\', '/').replace(/\.ts$/, ''))
  .sort()

/**
 * Describes a file of the bundle that has these modules, and all that they import unless an earlier group has it.
 *
 * @param modules paths in `src`, without the extension
 */
const groupModules = (name: string, modules: string[]) => ({
  name,
  test: new RegExp(`/src/(${modules.join('|')})\\.ts$`.replaceAll('/', '[\\\\/]')),
})

/** Bundles the program into `dist`, with the packages that it needs. Each command has a file of its own. */
export default defineConfig({
  cwd: import.meta.dirname,
  input: {
    start: 'src/start.ts',
    main: 'src/main.ts',
    help_class: 'src/cli/help/help_class.ts',
    ...Object.fromEntries(entries.map((name) => [name, `src/${name}.ts`])),
  },
  // oclif needs it only to run a plugin from its sources.
  external: ['typescript'],
  platform: 'node',
  resolve: {
    alias: {
      // The build for Node.js reads LOG_TOKENS for each token, which is slow, and would print passwords if it were set.
      yaml: `${import.meta.dirname}/node_modules/yaml/browser/index.js`,
      // undici loads HTTP/2 even if it does not use it, which takes longer than a request.
      'node:http2': `${import.meta.dirname}/scripts/no_http2.cjs`,
    },
  },
  transform: {
    // This turns the /v patterns of string-width into calls. V8 would spend over 10 ms on checking them while it reads the file.
    target: 'es2023',
    // With this, undici leaves out its second, experimental HTTP parser.
    define: {esbuildDetection: 'true'},
  },
  output: {
    dir: 'dist',
    // Node's loader for ES modules takes time to start.
    format: 'cjs',
    exports: 'named',
    entryFileNames: '[name].cjs',
    chunkFileNames: '[name].cjs',
    // Finding and reading a file takes longer than compiling most modules, so those that most commands need share a few files.
    codeSplitting: {
      groups: [
        // `start` must not load `core` before it has enabled the compile cache.
        groupModules('home_directory', ['lib/home_directory']),
        groupModules('core', ['main']),
        // Commands that send no request import these too, and must not load undici with them.
        groupModules('shared', [
          'cli/base/base',
          'cli/flags/json_argument',
          'cli/lists/all_vhosts',
          'cli/lists/list_query',
          'client/api/nodes/index',
          'client/http/fixed_routes',
          'client/http/unknown_outcomes',
          'client/http/validate',
          'client/table_values',
          'config/resolve',
        ]),
        groupModules('api', ['cli/base/action', 'cli/base/list']),
      ],
    },
    // V8 reads ASCII faster.
    charset: 'ascii',
    comments: false,
    // Functions and classes keep their names for --print-stacktrace.
    minify: {mangle: {toplevel: false, keepNames: true}, compress: false},
  },
})
