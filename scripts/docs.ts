/**
 * Writes the generated files in `docs`, which are committed. parity.md needs the results that a whole
 * `npm run test:matrix` has saved.
 */
import {existsSync, readFileSync, writeFileSync} from 'node:fs'

import {schema} from '../src/operations/definitions/load/schema.js'
import {matrixVersions} from '../test/helpers/broker/versions.js'
import {resultsFile} from '../test/helpers/summary_reporter.js'
import {suiteProjects} from '../vitest.matrix.config.js'
import {commandsPage} from './commands_page.js'
import {compatibilityPage} from './compatibility_page.js'
import {dataSourcesPage} from './data_sources_page.js'
import {readCommands} from './manifest.js'
import {parityPage} from './parity_page.js'
import {inRoot} from './setup.js'

writeFileSync(inRoot('docs/reference/commands.md'), commandsPage(readCommands()))
writeFileSync(inRoot('docs/definitions.schema.json'), `${JSON.stringify(schema, null, 2)}\n`)
writeFileSync(inRoot('docs/reference/compatibility.md'), compatibilityPage())
writeFileSync(inRoot('docs/reference/data-sources.md'), dataSourcesPage())

const readJson = (file: string) => JSON.parse(readFileSync(inRoot(file), 'utf8'))
const projects = suiteProjects
  .map(({test}) => ({name: test.name, version: test.provide.version}))
  .filter(({version}) => matrixVersions.includes(version))
const missing = projects.filter(({name}) => !existsSync(inRoot(resultsFile(name))))
if (missing.length > 0) {
  console.error('Kept docs/internals/parity.md, which changes only after a full npm run test:matrix.')
} else {
  const results = matrixVersions.map((version) =>
    projects.filter((project) => project.version === version).flatMap(({name}) => readJson(resultsFile(name))),
  )
  writeFileSync(
    inRoot('docs/internals/parity.md'),
    parityPage(readJson('test/data/catalogue.json'), matrixVersions, results),
  )
}
