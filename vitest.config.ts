import {availableParallelism} from 'node:os'

import {defineConfig, type ViteUserConfig} from 'vitest/config'

import {v8Options} from './test/helpers/v8_options.ts'

type Options = NonNullable<ViteUserConfig['test']>

/** The options of every project. There is no `retry`: a test that fails once has found something. */
const common = {
  testTimeout: 60_000,
  // CI prints only the first line of each error.
  chaiConfig: {truncateThreshold: 250},
  env: {LC_ALL: 'C.UTF-8', TZ: 'UTC'},
  execArgv: v8Options,
} satisfies Options

const setupEnvironment = 'test/helpers/setup_environment.ts'

/** The options of the projects that need only Node.js. */
export const withoutBroker = {
  ...common,
  // There are many small files, so they share a process and the modules that they import.
  isolate: false,
  setupFiles: [setupEnvironment],
  hookTimeout: 60_000,
  expect: {poll: {timeout: 50_000}},
} satisfies Options

/** The options of every project that uses a real broker. */
export const onBroker = {
  ...common,
  globalSetup: ['test/helpers/broker/global_setup.ts'],
  setupFiles: ['test/helpers/live/teardown.ts'],
  // The files of a worker share its modules, and so its broker.
  isolate: false,
  testTimeout: 300_000,
  hookTimeout: 300_000,
  // The timeout only limits how long a failing test takes.
  expect: {poll: {timeout: 60_000, interval: 100}},
} satisfies Options

/** The integration tests often wait for the broker, so more workers than processors keep them busy. */
const firstGroup = {maxWorkers: availableParallelism() + 2, sequence: {groupOrder: 1}} satisfies Options

/** Keeps the transformed modules between runs, by the hash of their content. */
const moduleCache = {fsModuleCache: true} satisfies Options

export const reporters = ['./test/helpers/summary_reporter.ts']
export const globalSetup = ['test/helpers/isolated_environment.ts']

/** The projects of `npm test`. Those of `npm run test:matrix` are in vitest.matrix.config.ts. */
export default defineConfig({
  test: {
    reporters,
    silent: 'passed-only',
    globalSetup,
    // `--coverage` measures what runs in the workers, not the processes that tests start.
    coverage: {provider: 'v8', include: ['src/**/*.ts'], reporter: ['text-summary', 'html', 'json-summary']},
    projects: [
      {test: {...firstGroup, name: 'checks', include: ['test/checks/*.test.ts'], testTimeout: 300_000}},
      {
        test: {
          ...withoutBroker,
          ...moduleCache,
          name: 'unit',
          // Some tests wait for a process, so one more worker than processors keeps them busy.
          maxWorkers: availableParallelism() + 1,
          sequence: {groupOrder: 2},
          // As one project, they share the workers, which load and optimise `src` only once.
          include: ['test/{unit,commands}/**/*.test.ts'],
          setupFiles: [setupEnvironment, 'test/helpers/setup_mock_network.ts'],
        },
      },
      {
        test: {
          ...onBroker,
          ...firstGroup,
          ...moduleCache,
          name: 'integration',
          include: ['test/integration/**/*.test.ts'],
          setupFiles: [setupEnvironment, ...onBroker.setupFiles],
        },
      },
    ],
  },
})
