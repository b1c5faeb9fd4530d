import {spawnSync} from 'node:child_process'
import {parseOptions} from '../test/chaos/options.ts'
import {locateInstallationOrExit} from '../test/helpers/broker/locate.ts'

/**
 * Runs the chaos suite in a new network namespace. It needs root on Linux. See docs/internals/tests.md.
 *
 * Usage: npm run test:chaos [-- OPTION …]
 */

const args = process.argv.slice(2)
// The namespace has no network, so a download must come first.
locateInstallationOrExit(parseOptions(args).version)
const suite = [process.execPath, 'test/chaos/main.ts', ...args]
const {status, error} = spawnSync('unshare', ['--net', ...suite], {stdio: 'inherit'})
if (error) console.error(`The chaos suite needs Linux and unshare: ${error.message}`)
process.exitCode = status ?? 1
