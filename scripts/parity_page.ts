import {matrixVersions, meetsMinVersion} from '../test/helpers/broker/versions.ts'
import type {ProjectResult, TestResult} from './test_results.ts'

/** An entry of `test/data/catalogue.json`. */
export interface CatalogueCommand {
  name: string
  tools: string[]
  class: keyof typeof httpSupport
  versions: string[]
}

/** Whether a command is old enough for a version of the matrix to have it. The page omits newer ones. */
export const isInMatrix = ({versions: [first = '']}: CatalogueCommand): boolean =>
  meetsMinVersion(first, `${matrixVersions.at(-1)}.999`)

/** The comparisons of one command on one version. */
interface Summary {
  compared: number
  matching: number
  /** The reasons for differences. */
  reasons: string[]
}

type ArgvPredicate = (argv: string[]) => boolean

/** The words of the column "Over HTTP". */
export const httpSupport = {full: 'yes', partial: 'partial', none: 'no'}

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

/** The catalogue may have a patch version, such as `4.3.6` for `4.3`. */
const existsIn = (command: CatalogueCommand, version: string) =>
  command.versions.some((known) => known === version || known.startsWith(`${version}.`))

const formatPercent = (part: number, whole: number) => (whole === 0 ? '–' : `${((100 * part) / whole).toFixed(1)} %`)

const formatCell = ({compared, matching}: Summary) => (compared > 0 ? `${matching} of ${compared}` : '')

const joinReasons = (summaries: Summary[]) => [...new Set(summaries.flatMap(({reasons}) => reasons))].sort().join('; ')

const rabbitmqadminVerbs = 'list show declare delete close purge publish get export import help'.split(' ')

/** The row `options only` counts the command lines without a verb. */
function formatRabbitmqadminTable(versions: readonly string[], resultsByVersion: TestResult[][]): string {
  const findVerb = ([tool, ...args]: string[]) =>
    tool === 'rabbitmqadmin' && (args.find((arg) => rabbitmqadminVerbs.includes(arg)) ?? 'options only')
  const formatRow = (name: string, isSelected: ArgvPredicate) => {
    const summaries = resultsByVersion.map((results) => summarize(results, isSelected))
    return `| ${[name, ...summaries.map(formatCell), joinReasons(summaries)].join(' | ')} |`
  }
  const rows = [...rabbitmqadminVerbs, 'options only'].map((verb) =>
    formatRow(verb === 'options only' ? verb : `\`${verb}\``, (argv) => findVerb(argv) === verb),
  )
  return `| Command | ${versions.join(' | ')} | Differences |
|${'---|'.repeat(versions.length + 2)}
${rows.join('\n')}
${formatRow('all', ([tool]) => tool === 'rabbitmqadmin')}
`
}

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
 * Generates docs/internals/parity.md: how many comparisons of each command match, on each version.
 *
 * @param resultsByVersion in the order of `versions`
 */
export function parityPage(
  catalogue: CatalogueCommand[],
  versions: readonly string[],
  resultsByVersion: TestResult[][],
  commits: string[],
): string {
  const columns = versions.map((version, index) => ({
    version,
    results: resultsByVersion[index] ?? [],
    compared: 0,
    matching: 0,
  }))
  const rows = catalogue.filter(isInMatrix).map((command) => {
    const summaries = columns.map((column) => {
      const summary = summarize(column.results, (argv) => findCommand(argv, catalogue) === command)
      column.compared += summary.compared
      column.matching += summary.matching
      return {...summary, version: column.version}
    })
    const cells = summaries.map((summary) => formatCell(summary) || (existsIn(command, summary.version) ? '' : 'n/a'))
    const tools = command.tools.map((tool) => tool.replace('rabbitmq-', '')).join(', ')
    return `| \`${command.name}\` | ${[tools, httpSupport[command.class], ...cells, joinReasons(summaries)].join(' | ')} |`
  })
  const total = columns.map(
    ({compared, matching}) => `${matching} of ${compared} (${formatPercent(matching, compared)})`,
  )
  const header = ['Command', 'Tools', 'Over HTTP', ...versions, 'Differences']
  return `# Parity with the RabbitMQ CLI tools

This page shows how closely rmqctl matches the RabbitMQ CLI tools on each version.
${formatCommits(commits)}

<!-- Generated by npm run docs from the results of npm run test:matrix. Do not edit. -->

Each comparison runs the same command line with rmqctl and with the tool shipped with the broker, then compares the output, exit code
and resulting broker state. \`3 of 4\` means that three of four comparisons match, and the last column explains the differences. An empty
cell means that the command was not compared, and \`n/a\` that it does not exist in that version.

| ${header.join(' | ')} |
|${'---|'.repeat(header.length)}
${rows.join('\n')}
| all | | | ${total.join(' | ')} | |

## rabbitmqadmin

These comparisons use rabbitmqadmin v1, the Python script served by brokers before 4.3. On 4.3, they use the script from 4.0.5.

${formatRabbitmqadminTable(versions, resultsByVersion)}`
}
