import {matrixVersions, meetsMinVersion} from '../test/helpers/broker/versions.ts'
import {formatTable} from './markdown_table.ts'
import type {ProjectResult, TestResult} from './test_results.ts'

/** An entry of `test/data/catalogue.json`. */
export interface CatalogueCommand {
  name: string
  tools: string[]
  /** How much of the command the HTTP API can serve. */
  class: 'full' | 'partial' | 'none'
  versions: string[]
}

/** Whether a command is old enough for a version of the matrix to have it. The page omits newer ones. */
const isInMatrix = ({versions: [first = '']}: CatalogueCommand): boolean =>
  meetsMinVersion(first, `${matrixVersions.at(-1)}.999`)

/** The comparisons of one command on one version. */
interface Summary {
  compared: number
  matching: number
  /** The reasons for differences. */
  reasons: string[]
}

type ArgvPredicate = (argv: string[]) => boolean

/** Finds the command of a command line: the first argument that the catalogue lists for the tool. */
function findCommand([tool = '', ...args]: string[], catalogue: CatalogueCommand[]) {
  const toolCommands = catalogue.filter(({tools}) => tools.includes(tool))
  const name = args.find((arg) => toolCommands.some((command) => command.name === arg))
  return toolCommands.find((command) => command.name === name)
}

function summarize(results: TestResult[], isSelected: ArgvPredicate): Summary {
  const selected = results.filter(({meta, status}) => status !== 'skipped' && meta.compared?.some(isSelected))
  return {
    compared: selected.length,
    matching: selected.filter(({status, meta}) => status === 'passed' && !meta.reason).length,
    reasons: selected.flatMap(({meta}) => meta.reason || []),
  }
}

const formatShare = ({compared, matching}: Summary) =>
  compared === 0 ? '' : `${matching} of ${compared} (${((100 * matching) / compared).toFixed(1)} %)`

const isRabbitmqadmin: ArgvPredicate = ([tool]) => tool === 'rabbitmqadmin'

const addUp = (summaries: Summary[]): Summary => ({
  compared: summaries.reduce((sum, {compared}) => sum + compared, 0),
  matching: summaries.reduce((sum, {matching}) => sum + matching, 0),
  reasons: summaries.flatMap(({reasons}) => reasons),
})

/**
 * Explains why the results cannot be published, if they are incomplete.
 *
 * @param results by the name of each project that the page needs; `undefined` if it has none for the present hash
 */
export function explainIncomplete(results: Map<string, ProjectResult | undefined>): string | undefined {
  const problems: Record<string, (result: ProjectResult | undefined) => boolean | undefined> = {
    failed: (result) => result?.status === 'failed',
    'no result for the present code and tests': (result) => !result,
    'ran with uncommitted changes': (result) => result?.isDirty,
  }
  for (const [problem, hasProblem] of Object.entries(problems)) {
    const names = [...results.keys()].filter((name) => hasProblem(results.get(name)))
    const others = names.length > 1 ? ` and ${names.length - 1} more` : ''
    if (names.length > 0) return `${names[0]}${others}: ${problem}`
  }
  return undefined
}

/** The workflow in .github/workflows/ci.yml ignores this line when it compares the page. */
function formatCommits(commits: string[]) {
  const distinct = [...new Set(commits)].sort().map((commit) => `\`${commit}\``)
  if (distinct.length === 1) return `The results are from commit ${distinct[0]}.`
  return `The results are from commits ${distinct.join(', ')}, which have the same code, and the same tests for each result.`
}

/**
 * Generates docs/internals/parity.md: how many comparisons match on each version, and the commands that differ.
 *
 * @param resultsByVersion in the order of `versions`
 */
export function parityPage(
  catalogue: CatalogueCommand[],
  versions: readonly string[],
  resultsByVersion: TestResult[][],
  commits: string[],
): string {
  const commands = catalogue.filter(isInMatrix).map((command) => ({
    name: `\`${command.name}\``,
    byVersion: resultsByVersion.map((results) =>
      summarize(results, (argv) => findCommand(argv, catalogue) === command),
    ),
  }))
  const rabbitmqadmin = resultsByVersion.map((results) => summarize(results, isRabbitmqadmin))
  const totals = versions.map((version, index) => [
    version,
    formatShare(addUp(commands.flatMap(({byVersion}) => byVersion[index] ?? []))),
    formatShare(addUp(rabbitmqadmin.slice(index, index + 1))),
  ])
  const overall = [...commands, {name: 'rabbitmqadmin', byVersion: rabbitmqadmin}].map(({name, byVersion}) => ({
    name,
    ...addUp(byVersion),
  }))
  const differing = overall
    .filter(({compared, matching}) => matching < compared)
    .map(({name, compared, matching, reasons}) => [
      name,
      `${matching} of ${compared}`,
      [...new Set(reasons)].sort().join('; '),
    ])
  const uncompared = overall.filter(({compared}) => compared === 0).map(({name}) => name)
  return `# Parity with the RabbitMQ CLI tools

${formatCommits(commits)}

<!-- Generated by npm run docs from the results of npm run test:matrix. Do not edit. -->

Each comparison runs one command line with rmqctl and with the broker's own tool. It matches if the output, the exit code and the resulting state of
the broker are the same. rabbitmqadmin is version 1, which on 4.3 is the script from 4.0.5.

${formatTable(['RabbitMQ', 'rabbitmqctl and the other CLI tools', 'rabbitmqadmin'], totals)}

## Commands that differ

The counts add up all versions. All other commands match in every comparison${uncompared.length > 0 ? `, except these, which were not compared: ${uncompared.join(', ')}` : ''}.

${formatTable(['Command', 'Matching', 'Reasons'], differing)}
`
}
