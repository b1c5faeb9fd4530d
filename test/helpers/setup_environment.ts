// Hides the contributor's programs, configuration and variables from the tests of `npm test` and from their child processes.
import {inject} from 'vitest'

/** The variables of the test runner, and the locale and time zone that vitest.config.ts sets. */
const keptVariables = /^(VITEST.*|NODE_ENV|NODE_V8_COVERAGE|RMQCTL_TEST_.*|TMPDIR|LC_ALL|TZ)$/

for (const name of Object.keys(process.env)) if (!keptVariables.test(name)) delete process.env[name]
Object.assign(process.env, inject('isolatedEnv'))
