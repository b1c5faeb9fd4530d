/**
 * Runs vitest with the projects of the matrix. It only translates versions into `--project`.
 *
 * Usage: npm run test:matrix [-- VERSION … FILE … OPTION …]
 */
import {spawnSync} from 'node:child_process'

import {releases} from '../test/helpers/broker/releases.js'

const args = process.argv.slice(2)
const unknown = args.find((arg) => /^\d+(\.\d+)+$/.test(arg) && !releases.includes(arg))
if (unknown) {
  console.error(`The matrix has no RabbitMQ ${unknown}. Its versions are ${releases.join(', ')}.`)
  process.exit(1)
}

const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'vitest.matrix.config.ts']
const translated = args.map((arg) => (releases.includes(arg) ? `--project=${arg} *` : arg))
process.exitCode = spawnSync(process.execPath, [...vitest, ...translated], {stdio: 'inherit'}).status ?? 1
