import {defineConfig} from 'vitest/config'
import {condaReleases, type Release, releases} from './test/helpers/broker/releases.js'

/** CI prints only the first line of each error. */
const chaiConfig = {truncateThreshold: 250}

/** These test only the harness, rmqctl itself or the pages of docs/, so one release is enough. */
const onOneOnly = [
  'access',
  'ansible',
  'curl',
  'failover',
  'faults',
  'harness',
  'nodes',
  'our_resident',
  'pages',
  'provisioning_guide',
  'shell',
  'standalone',
  'tab_key',
].map((name) => `test/*/${name}.test.ts`)

/** The tests of the first release take longest. So these run at the same time as the rest, on the broker of those above. */
const besides = ['links', 'mirrors', 'names', 'streams'].map((name) => `test/*/${name}.test.ts`)

/** These take long or start brokers of all releases, so they run only with the newest one, which has no migration to test. */
const onNewestOnly = ['fleet', ...(process.env.RMQCTL_TEST_FULL ? [] : ['interrupted_conversions'])].map(
  (name) => `test/*/${name}.test.ts`,
)

const onNone = (
  name: string,
  {setupFiles = [], ...more}: {include: string[]; setupFiles?: string[]; isolate?: boolean},
) => ({
  test: {
    name,
    chaiConfig,
    ...more,
    setupFiles: ['test/helpers/with_resolvers.ts', ...setupFiles],
    runner: 'test/helpers/broker/runner.ts',
    // The tests on brokers run at the same time, and some of these tests have time limits.
    testTimeout: 60_000,
    retry: 1,
  },
})

const onBroker = (name: string, release: Release, files: {include: string[]; exclude?: string[]}) => ({
  test: {
    name,
    chaiConfig,
    ...files,
    provide: {release},
    globalSetup: ['test/helpers/broker/shared.ts'],
    setupFiles: ['test/helpers/live/leaving.ts'],
    runner: 'test/helpers/broker/runner.ts',
    // The files share one broker and the modules that they import.
    fileParallelism: false,
    isolate: false,
    // Connections, links and members of a real broker change by themselves, and its counters are some seconds old. So a
    // failed test is repeated after a pause. The runner notes that.
    retry: {count: 4, delay: 1500},
    testTimeout: 300_000,
    hookTimeout: 300_000,
    sequence: {groupOrder: 1},
  },
})

/** A test that shows that nothing is lost has one attempt. */
const safety = (release: Release) => ({
  test: {...onBroker(`safety ${release}`, release, {include: ['test/safety/**/*.test.ts']}).test, retry: 0},
})

/** docs/cluster.md has a part for each of these releases. */
const walked: readonly Release[] = ['3.10.8', '4.0.5']

const onMachines = (release: Release) => ({
  test: {
    name: `cluster ${release}`,
    include: ['test/cluster/walk.test.ts'],
    provide: {release},
    hookTimeout: 300_000,
    sequence: {groupOrder: 2},
  },
})

export default defineConfig({
  test: {
    projects: [
      onNone('unit', {include: ['test/unit/**/*.test.ts']}),
      // There are many small files, so they share the modules that they import.
      onNone('commands', {
        include: ['test/commands/**/*.test.ts'],
        setupFiles: ['test/helpers/mocked.ts'],
        isolate: false,
      }),
      onBroker('one release', releases[0], {include: [...onOneOnly, ...besides]}),
      ...releases.map((release, index) =>
        onBroker(`broker ${release}`, release, {
          include: ['test/{integration,parity,safety,cluster,system}/*.test.ts'],
          exclude: [
            ...onOneOnly,
            ...(index === 0 ? besides : []),
            ...(index === releases.length - 1 ? ['test/safety/migrate.test.ts'] : onNewestOnly),
          ],
        }),
      ),
      ...condaReleases.map(safety),
      ...walked.map(onMachines),
    ],
  },
})
