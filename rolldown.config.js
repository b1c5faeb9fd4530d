import {join, relative} from 'node:path'

import {defineConfig} from 'rolldown'
import {viteImportGlobPlugin} from 'rolldown/experimental'

import {trimming} from './scripts/trimming.js'

const commands = join(import.meta.dirname, 'src/commands/')

/** Bundles the program into `dist`, with the packages that it needs. Each `import()`, and so each command, has a file of its own. */
export default defineConfig({
  cwd: import.meta.dirname,
  input: 'src/main.ts',
  platform: 'node',
  resolve: {
    alias: {
      // undici loads HTTP/2 even if it does not use it, which takes longer than a request.
      'node:http2': `${import.meta.dirname}/scripts/no_http2.cjs`,
    },
  },
  // This turns the /v patterns of string-width into calls. V8 would spend over 10 ms on checking them while it reads the file.
  transform: {target: 'es2023'},
  plugins: [viteImportGlobPlugin(), trimming],
  output: {
    dir: 'dist',
    // Node's loader for ES modules takes time to start.
    format: 'cjs',
    dynamicImportInCjs: false,
    entryFileNames: '[name].cjs',
    // oclif expects the file of a command at the path that its name says.
    chunkFileNames: ({facadeModuleId: file}) =>
      file?.startsWith(commands)
        ? `commands/${relative(commands, file).replaceAll('\\', '/').replace(/\.ts$/, '.cjs')}`
        : '[name].cjs',
    // V8 reads ASCII faster.
    charset: 'ascii',
    comments: false,
    // Functions and classes keep their names for --print-stacktrace.
    minify: {mangle: {toplevel: false, keepNames: true}, compress: false},
  },
})
