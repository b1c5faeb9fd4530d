/** Finds the command of a line: the first word that the catalogue has for the tool. */
function calledBy([tool, ...words], catalogue) {
  const own = catalogue.filter(({tools}) => tools.includes(tool))
  const name = words.find((word) => own.some((command) => command.name === word))
  return own.find((command) => command.name === name)
}

/** Counts the comparisons of one command on one release, and collects the reasons for differences. */
function standing(tests, isOfCommand) {
  const own = tests.filter(({meta, status}) => status !== 'skipped' && meta?.compared?.some(isOfCommand))
  const differing = own.filter(({meta}) => meta.reason)
  return {
    compared: own.length,
    agree: own.filter(({status, meta}) => status === 'passed' && !meta.reason).length,
    reasons: differing.map(({meta}) => meta.reason),
  }
}

const served = {full: 'yes', partial: 'in part', none: 'no'}

/** The catalogue may have a fuller number, such as `4.3.6` for the release `4.3`. */
const has = ({releases}, release) => releases.some((known) => known === release || known.startsWith(`${release}.`))

const percent = (part, whole) => (whole === 0 ? '–' : `${((100 * part) / whole).toFixed(1)} %`)

const cell = ({compared, agree}) => (compared > 0 ? `${agree} of ${compared}` : '')

const joinReasons = (standings) => [...new Set(standings.flatMap(({reasons}) => reasons))].sort().join('; ')

const commandsOfRabbitmqadmin = 'list show declare delete close purge publish get export import help'.split(' ')

/** Makes the table of rabbitmqadmin. Its last row counts lines without a command. */
function rabbitmqadminTable(releases, testsOf) {
  const verbOf = ([tool, ...words]) =>
    tool === 'rabbitmqadmin' && (words.find((word) => commandsOfRabbitmqadmin.includes(word)) ?? 'options alone')
  const rowOf = (name, isOfCommand) => {
    const standings = testsOf.map((tests) => standing(tests, isOfCommand))
    return `| ${[name, ...standings.map(cell), joinReasons(standings)].join(' | ')} |`
  }
  const rows = [...commandsOfRabbitmqadmin, 'options alone'].map((verb) =>
    rowOf(verb === 'options alone' ? verb : `\`${verb}\``, (line) => verbOf(line) === verb),
  )
  return `| Command | ${releases.join(' | ')} | What differs, and why |
|${'---|'.repeat(releases.length + 2)}
${rows.join('\n')}
${rowOf('all', ([tool]) => tool === 'rabbitmqadmin')}
`
}

/**
 * Makes docs/internals/parity.md: how many comparisons of each command agree, on each release.
 *
 * @param catalogue the commands of the six tools: name, tools, class and the releases that have them
 * @param releases the names of the releases
 * @param testsOf the results of each release's tests, in the same order
 */
export function parityPage(catalogue, releases, testsOf) {
  const sums = releases.map(() => ({compared: 0, agree: 0}))
  const rows = catalogue.map((command) => {
    const standings = testsOf.map((tests) => standing(tests, (line) => calledBy(line, catalogue) === command))
    const cells = standings.map(({compared, agree}, i) => {
      sums[i].compared += compared
      sums[i].agree += agree
      return cell({compared, agree}) || (has(command, releases[i]) ? '' : 'not there')
    })
    const tools = command.tools.map((tool) => tool.replace('rabbitmq-', '')).join(', ')
    return `| \`${command.name}\` | ${[tools, served[command.class], ...cells, joinReasons(standings)].join(' | ')} |`
  })
  const total = sums.map(({compared, agree}) => `${agree} of ${compared} (${percent(agree, compared)})`)
  const head = ['Command', 'Tools', 'Over HTTP', ...releases, 'What differs, and why']
  return `# Parity

\`npm run docs\` writes this page from the results of \`npm run test:matrix\`: do not edit it by hand.

For each comparison, the release's own tool and rmqctl ran the same command line on one broker. The test compared their
output, their exit codes and the state that they left. A cell such as \`3 of 4\` means that 3 of 4 comparisons agree; the
last column says why the others differ. An empty cell means that nothing was compared, and \`not there\` that the release
does not have the command.

| ${head.join(' | ')} |
|${'---|'.repeat(head.length)}
${rows.join('\n')}
| all | | | ${total.join(' | ')} | |

## rabbitmqadmin

Version 1, the Python script that brokers before 4.3 serve. On 4.3 the script of 4.0.5 runs.

${rabbitmqadminTable(releases, testsOf)}`
}
