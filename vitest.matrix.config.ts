import {globSync, readFileSync} from 'node:fs'
import {availableParallelism} from 'node:os'
import {join} from 'node:path'
import {defineConfig} from 'vitest/config'
import {type State, states} from './test/compatibility/states.ts'

import {findChosenInstallation} from './test/helpers/broker/locate.ts'
import {type BrokerVersion, installableVersions, matrixVersions} from './test/helpers/broker/versions.ts'
import {globalSetup, onBroker, reporters, withoutBroker} from './vitest.config.ts'

/** The suites, with the versions that each runs on. */
const suites: Record<string, readonly BrokerVersion[]> = {
  safety: matrixVersions,
  slow: ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  applications: ['3.13.7', '4.2.5', '4.3'],
  cluster: matrixVersions,
  integration: matrixVersions,
  parity: [...matrixVersions, '3.12.13', '4.1.3'],
  system: matrixVersions,
  scale: ['3.10.8', '3.13.7', '4.2.5', '4.3'],
}

/** The version of `RMQCTL_TEST_RABBITMQ`, unless the matrix has it anyway. It runs what the newest of the matrix runs. */
const extraVersions = [findChosenInstallation()?.version ?? []]
  .flat()
  .filter((version) => !Object.values(suites).flat().includes(version))

/**
 * Reads the versions that a test file declares in its first line, such as `// @versions 3.13.7 4.2.5`, because its
 * subject is the same on the others or exists only on these. `main` stands for `matrixVersions`.
 *
 * @returns undefined if the file runs on all versions of its suite
 */
export function readDeclaredVersions(file: string): BrokerVersion[] | undefined {
  const [, words] = /^\/\/ @versions (.*)/.exec(readFileSync(join(import.meta.dirname, file), 'utf8')) ?? []
  return words?.split(' ').flatMap((word) => (word === 'main' ? matrixVersions : word))
}

const declarations = globSync(`test/{${Object.keys(suites)}}/**/*.test.ts`, {cwd: import.meta.dirname})
  .sort()
  .map((file) => ({file, versions: readDeclaredVersions(file)}))

function excludedOn(version: BrokerVersion): string[] {
  const declaredAs = extraVersions.includes(version) ? String(matrixVersions.at(-1)) : version
  return declarations.filter(({versions}) => versions && !versions.includes(declaredAs)).map(({file}) => file)
}

/** The suite `slow` has the safety tests that do not fit into .ci/run. */
const slowFiles = 'test/safety/**/*.slow.test.ts'

const project = (suite: string, version: BrokerVersion) => ({
  test: {
    ...onBroker,
    name: `${version} ${suite}`,
    include: [suite === 'slow' ? slowFiles : `test/${suite}/**/*.test.ts`],
    exclude: [...excludedOn(version), ...(suite === 'safety' ? [slowFiles] : [])],
    // Applications mostly wait for their delays.
    ...(suite === 'applications' && {maxConcurrency: 9}),
    // Stale counts are the hazard that the safety tests are about, and applications meet them in production.
    provide: {version, hasDefaultIntervals: ['safety', 'slow', 'applications'].includes(suite)},
  },
})

export const suiteProjects = Object.entries(suites).flatMap(([suite, on]) =>
  [...on, ...extraVersions].map((version) => project(suite, version)),
)

/** Each state of test/compatibility/ has a project, so that they run in parallel. */
const stateProject = (state: State) => ({
  test: {
    ...onBroker,
    name: `${state.version} ${state.name}`,
    include: [
      'test/compatibility/commands.test.ts',
      ...(state.isStock ? ['test/compatibility/protocols.test.ts'] : []),
      ...(/^3\.[689]\./.test(state.version) ? ['test/compatibility/migrate.test.ts'] : []),
    ],
    provide: {version: state.version, hasDefaultIntervals: true, state},
  },
})

/** A version that `npm run test:setup` cannot install is tested only through `RMQCTL_TEST_RABBITMQ`. */
const availableStates = states.filter(({version}) => [...installableVersions, ...extraVersions].includes(version))

/** The tests that need real processes but no broker, and are too slow for `npm test`. */
const processesProject = {test: {...withoutBroker, name: 'processes', include: ['test/processes/**/*.test.ts']}}

/** The projects of `npm run test:matrix`, such as `4.2.5 safety`. */
export default defineConfig({
  test: {
    // Each worker runs brokers of its own, and mostly waits for their statistics.
    maxWorkers: availableParallelism() + 1,
    reporters: [...reporters, './test/helpers/results_reporter.ts'],
    silent: 'passed-only',
    globalSetup,
    projects: [...suiteProjects, ...availableStates.map(stateProject), processesProject],
  },
})
