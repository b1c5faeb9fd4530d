/** Writes the generated files in `docs`, which are committed. */
import {readFileSync, writeFileSync} from 'node:fs'
import {matrixVersions} from '../test/helpers/broker/versions.ts'
import {suiteProjects} from '../vitest.matrix.config.ts'
import {commandsPage} from './commands_page.ts'
import {compatibilityPage} from './compatibility_page.ts'
import {readCommands} from './manifest.ts'
import {explainIncomplete, parityPage} from './parity_page.ts'
import {schemaFile} from './schema_file.ts'
import {inRoot, root} from './setup.js'
import {readResult, readWorkTree} from './test_results.ts'

writeFileSync(inRoot('docs/reference/commands.md'), commandsPage(readCommands()))
writeFileSync(inRoot('docs/definitions.schema.json'), schemaFile)
writeFileSync(inRoot('docs/reference/compatibility.md'), compatibilityPage())

const projects = suiteProjects
  .map(({test}) => ({...test, version: test.provide.version}))
  .filter(({version}) => matrixVersions.includes(version))
const tree = readWorkTree(root)
const results = new Map(projects.map((it) => [it.name, readResult(root, it.name, tree?.revisionOf(it))]))
const problem = explainIncomplete(results)
if (problem) {
  console.error(
    `Kept docs/internals/parity.md (${problem}); to update it, commit and run npm run test:matrix -- --resume.`,
  )
} else {
  const catalogue = JSON.parse(readFileSync(inRoot('test/data/catalogue.json'), 'utf8'))
  // The suite `slow` compares random commands, which would change the page with every run.
  const comparisons = matrixVersions.map((version) =>
    projects
      .filter((project) => project.version === version && project.name !== `${version} slow`)
      .flatMap(({name}) => results.get(name)?.comparisons ?? []),
  )
  const commits = [...results.values()].flatMap((result) => result?.commit ?? [])
  writeFileSync(inRoot('docs/internals/parity.md'), parityPage(catalogue, matrixVersions, comparisons, commits))
}
