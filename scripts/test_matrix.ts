/**
 * Runs vitest with the projects of the matrix. It only translates versions into `--project` flags.
 *
 * Usage: npm run test:matrix [-- VERSION … FILE … FLAG …]
 */
import {spawnSync} from 'node:child_process'
import {testedVersions} from '../src/model/capabilities.js'

const args = process.argv.slice(2)
const unknownVersion = args.find((arg) => /^\d+(\.\d+)+$/.test(arg) && !testedVersions.includes(arg))
if (unknownVersion) {
  console.error(`RabbitMQ ${unknownVersion} is not in the matrix. Available versions: ${testedVersions.join(', ')}.`)
  process.exit(1)
}

const vitestArgs = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'vitest.matrix.config.ts']
const translatedArgs = args.map((arg) => (testedVersions.includes(arg) ? `--project=${arg} *` : arg))
process.exitCode = spawnSync(process.execPath, [...vitestArgs, ...translatedArgs], {stdio: 'inherit'}).status ?? 1
