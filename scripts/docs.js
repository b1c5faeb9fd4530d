/**
 * Writes the generated files in `docs`, which are committed. parity.md and faults.md need the results that a whole
 * `npm run test:matrix` has saved.
 */
import {existsSync, readFileSync, writeFileSync} from 'node:fs'

import {register} from 'tsx/esm/api'

import {commandsPage} from './commands_page.js'
import {faultsPage} from './faults.js'
import {parityPage} from './parity.js'
import {inRoot} from './setup.js'

register()
const commands = (await import('./manifest.ts')).readCommands()
writeFileSync(inRoot('docs/reference/commands.md'), commandsPage(commands))

const {schema} = await import('../src/operations/definitions/load/schema.ts')
writeFileSync(inRoot('docs/definitions.schema.json'), `${JSON.stringify(schema, null, 2)}\n`)

const {compatibilityPage} = await import('./compatibility_page.ts')
writeFileSync(inRoot('docs/reference/compatibility.md'), compatibilityPage())

const {dataSourcesPage} = await import('./data_sources_page.ts')
writeFileSync(inRoot('docs/reference/data-sources.md'), dataSourcesPage())

const {default: matrix} = await import('../vitest.matrix.config.ts')
const {matrixVersions} = await import('../test/helpers/broker/versions.ts')
const {resultsFile} = await import('../test/helpers/summary_reporter.ts')

const readJson = (file) => JSON.parse(readFileSync(inRoot(file), 'utf8'))
const projects = matrix.test.projects
  .filter(({test}) => !test.provide.state)
  .map(({test}) => ({name: test.name, release: test.provide.release}))
const missing = projects.filter(({name}) => !existsSync(inRoot(resultsFile(name))))
if (missing.length > 0) {
  const advice = 'run npm run test:matrix to update docs/internals/parity.md and docs/internals/faults.md'
  console.error(`${missing.length} of ${projects.length} projects have no results: ${advice}.`)
} else {
  const results = matrixVersions.map((release) =>
    projects.filter((project) => project.release === release).flatMap(({name}) => readJson(resultsFile(name))),
  )
  writeFileSync(
    inRoot('docs/internals/parity.md'),
    parityPage(readJson('test/data/catalogue.json'), matrixVersions, results),
  )
  writeFileSync(inRoot('docs/internals/faults.md'), faultsPage(results.flat()))
}
