/**
 * Checks everything: lint, types, build, and the tests without a broker, on one release and on each release.
 *
 * Usage: node scripts/test.js [word …], where the words choose test files and are passed to vitest
 */
import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {faultsPage} from './faults.js'
import {parityPage} from './parity.js'
import {comparisons, count, failures, readReport, searched, triedAgain} from './report.js'
import {install, root} from './setup.js'

install()
const {tsImport} = await import('tsx/esm/api')
const {isCI} = await tsImport('../test/helpers/broker/machine.ts', import.meta.url)
const {condaReleases, releases, sourceOf} = await tsImport('../test/helpers/broker/releases.ts', import.meta.url)
const folder = mkdtempSync(join(tmpdir(), 'rmqctl-test-'))
const tool = (path) => join(root, 'node_modules', path)
const chosen = process.argv.slice(2)

/** Makes a step that runs projects of vitest.config.ts. `name` is its short name in the summary. */
function testStep(name, title, ...projects) {
  const report = join(folder, `${projects.join()}.json`)
  const command = [
    tool('vitest/vitest.mjs'),
    'run',
    ...projects.map((project) => `--project=${project}`),
    '--passWithNoTests',
    '--reporter=default',
    '--reporter=json',
    `--outputFile.json=${report}`,
    ...chosen,
  ]
  return {name, title, command, report, reason: `${report}.missing`}
}

const checks = [
  {title: 'Lint', command: [tool('@biomejs/biome/bin/biome'), 'ci', '.']},
  {title: 'Types', command: [tool('typescript/bin/tsc'), '--noEmit']},
  {title: 'Build', command: [join(root, 'scripts/build.js')]},
]
const mocked = testStep('mocked', 'Tests, mocked', 'unit', 'commands')
const onOne = testStep(`${releases[0]} alone`, `Tests on RabbitMQ ${releases[0]} alone`, 'one release')
const onEach = releases.map((release) => testStep(release, `Tests on RabbitMQ ${release}`, `broker ${release}`))
const safety = condaReleases.map((release) =>
  testStep(`${release} safety`, `Safety tests on RabbitMQ ${release}`, `safety ${release}`),
)
// The safety tests start clusters and are never retried, so they do not compete with the others for processors.
const rounds = [[mocked, onOne, ...onEach], safety]
const tests = rounds.flat()
const steps = [...checks, ...tests]

/** Runs a step, and adds to it whether it has passed, and how many seconds it took. */
async function run(step, stdio = 'inherit') {
  const start = performance.now()
  const env = {...process.env, ...(step.reason && {RMQCTL_TEST_MISSING: step.reason})}
  const child = spawn(process.execPath, step.command, {cwd: root, env, stdio: ['ignore', stdio, stdio]})
  child.stdout?.pipe(process.stdout, {end: false})
  child.stderr?.pipe(process.stderr, {end: false})
  const [exitCode] = await once(child, 'close')
  step.passed = exitCode === 0
  step.seconds = Math.round((performance.now() - start) / 1000)
}

const printTitles = (...all) => console.log(`\n== ${all.map(({title}) => title).join(', ')}`)
const read = (name) => readFileSync(join(root, name), 'utf8')

const generated = ['oclif.manifest.json', 'docs/commands.md'].map((name) => ({name, committed: read(name)}))
for (const step of checks) {
  printTitles(step)
  await run(step)
}
// The tests of a round run at the same time. Through pipes, no reporter draws over the lines of another.
for (const round of rounds) {
  printTitles(...round)
  await Promise.all(round.map((step) => run(step, 'pipe')))
}

for (const step of tests) {
  step.results = readReport(step.report, step.reason)
  step.counts = count(step.results, step.passed)
}
rmSync(folder, {recursive: true})

const isMissing = ({results}) => results?.missing !== undefined
const hasFiles = ({results}) => results.files.length > 0
/** The results of each release. Those of the tests that need only one release belong to the first. */
const byRelease = onEach.map(({results}, i) =>
  i === 0 ? {...results, tests: [...results.tests, ...onOne.results.tests]} : results,
)

const stale = generated.filter(({name, committed}) => read(name) !== committed)
// A release whose Debian suite has moved on cannot be installed any more, and no change to rmqctl can help that.
const required = [...onEach.filter(({name}) => !sourceOf(name).moves), ...safety]
const missingInCI = isCI ? required.filter(isMissing) : []
const choseNothing = !tests.some((step) => hasFiles(step) || isMissing(step))

const total = (kind) => tests.reduce((sum, {counts}) => sum + counts[kind], 0)
const failedChecks = checks.filter(({passed}) => !passed).length
const failed = total('failed') + failedChecks + stale.length + missingInCI.length + Number(choseNothing)
const skipped = total('skipped')
const summary = `${total('passed')} passed, ${failed} failed${skipped ? `, ${skipped} skipped` : ''}`
if (process.env.RMQCTL_TEST_SUMMARY) writeFileSync(process.env.RMQCTL_TEST_SUMMARY, summary)

if (choseNothing) console.log(`\nNo test file matches: ${chosen.join(' ')}`)
for (const {name} of stale) console.log(`\nThe build has changed ${name}: commit it.`)
if (chosen.length === 0 && tests.every((step) => hasFiles(step) && !isMissing(step))) writePages()

printList('Tried more than once', ({name, results}) => triedAgain(name, results))
printList('Failed', ({name, results}) => failures(name, results))
console.log(`\n${steps.map(lineOf).join('\n')}`)
console.log(`\n${releases.map((release, i) => comparisons(release, byRelease[i])).join('\n')}`)
const outputs = tests.reduce((sum, {results}) => sum + searched(results), 0)
console.log(`${outputs} outputs, with --trace-http on, were searched for the secrets of the tests\n${summary}`)
process.exitCode = failed > 0 ? 1 : 0

/** Writes the pages of docs/ that describe the results of all tests. */
function writePages() {
  const catalogue = JSON.parse(read('test/data/catalogue.json'))
  const testsByRelease = byRelease.map(({tests}) => tests)
  const pages = {
    'docs/parity.md': parityPage(catalogue, releases, testsByRelease),
    'docs/faults.md': faultsPage(testsByRelease.flat()),
  }
  for (const [name, text] of Object.entries(pages)) {
    const path = join(root, name)
    if (!existsSync(path) || read(name) !== text) console.log(`\n${name} has changed: commit it.`)
    writeFileSync(path, text)
  }
}

function printList(title, linesOf) {
  const lines = tests.flatMap(linesOf)
  if (lines.length > 0) console.log(`\n${title}:\n${lines.join('\n')}`)
}

/** Such as `ok      Tests, mocked, 80 s, 5000 outputs searched`. */
function lineOf(step) {
  const verdict = isMissing(step) ? 'skipped' : step.passed ? 'ok' : 'FAILED'
  const more = step.results ? `, ${searched(step.results)} outputs searched` : ''
  return `${verdict.padEnd(7)} ${step.title}, ${step.seconds} s${more}`
}
