import {groupValues} from '../../lib/collections.ts'
import type {JsonObject} from '../../lib/json.ts'
import {shellJoin} from '../../lib/shell_quote.ts'
import {pluralize} from '../../lib/text.ts'
import {formatApplication} from '../../model/application.ts'
import {red, yellow} from '../../output/colors.ts'
import {getWrapWidth} from '../../output/description_list.ts'
import {foldText} from '../../output/fold.ts'
import type {Output} from '../../output/io.ts'
import {escapeLineForTerminal, wrapLine} from '../../output/terminal.ts'
import {type Finding, type FindingSubject, isError, type Severity} from './finding.ts'

/** The most names in a finding and, without `--verbose`, the most findings per rule and applications per finding. */
const maxListed = 5

export interface FindingStyle {
  width: number
  /** Colours the category of a finding. */
  colorize: (category: string, severity: Severity) => string
  isVerbose: boolean
  /** Whether each finding ends with the name of its rule, which `doctor --ignore` takes. */
  showsRule?: boolean
}

/** Returns how findings are printed on an output stream, based on its width and colour support. */
export const createFindingStyle = (stream: Output, isVerbose: boolean): FindingStyle => ({
  width: getWrapWidth(stream),
  colorize: (category, severity) =>
    stream.hasColor ? (severity === 'warning' ? yellow(category) : red(category)) : category,
  isVerbose,
})

/** Formats findings as human-readable lines, each with its affected applications and suggested command. */
export function formatFindings(findings: readonly Finding[], style: FindingStyle): string[] {
  const categoryWidth = Math.max(0, ...findings.map(({category}) => category.length)) + 2
  const indent = ' '.repeat(categoryWidth)
  return groupValues(findings, ({rule}) => rule).flatMap((ruleFindings) => {
    const visibleFindings = style.isVerbose ? ruleFindings : ruleFindings.slice(0, maxListed)
    const lines = visibleFindings.flatMap((finding) => formatFinding(finding, style, categoryWidth))
    const omittedCount = ruleFindings.length - visibleFindings.length
    if (omittedCount > 0)
      lines.push(`${indent}… and ${pluralize(omittedCount, 'more similar finding')}: use --verbose to show all`)
    return lines
  })
}

function formatFinding(finding: Finding, style: FindingStyle, categoryWidth: number): string[] {
  const {width, colorize, isVerbose, showsRule} = style
  const {category, severity, clients, command} = finding
  const indent = ' '.repeat(categoryWidth)
  const sentence = escapeLineForTerminal(formatFindingSentence(finding) + (showsRule ? ` [${finding.rule}]` : ''))
  const [firstLine = '', ...otherLines] = foldText(sentence, Math.max(20, width - categoryWidth)).split('\n')
  const applications = truncateClientList(clients.map(formatApplication), isVerbose)
  const details = applications.flatMap((text) => wrapLine(text, Math.max(20, width - categoryWidth - 2)))
  if (command) details.push(escapeLineForTerminal(formatCommand(command)))
  return [
    colorize(category, severity) + ' '.repeat(categoryWidth - category.length) + firstLine,
    ...otherLines.map((line) => indent + line),
    ...details.map((line) => `${indent}  ${line}`),
  ]
}

/** Formats findings as human-readable lines, under the headings "Errors" and "Warnings". */
export function formatFindingsBySeverity(findings: readonly Finding[], style: FindingStyle): string[] {
  const formatSection = (heading: string, group: readonly Finding[]) =>
    group.length > 0 ? [`${heading}:`, ...formatFindings(group, style)] : []
  const warnings = findings.filter((finding) => !isError(finding))
  return [...formatSection('Errors', findings.filter(isError)), ...formatSection('Warnings', warnings)]
}

const truncateClientList = (texts: readonly string[], isVerbose: boolean) =>
  isVerbose || texts.length <= maxListed
    ? texts
    : [...texts.slice(0, maxListed), `… and ${pluralize(texts.length - maxListed, 'more application')}`]

/** Formats a finding as a sentence, such as `queue "invoices" in vhost "orders" has 5 messages and no consumer`. */
export const formatFindingSentence = ({objects, message}: Finding) =>
  objects.length > 0 ? `${formatSubjects(objects)} ${message}` : message

/** Formats objects of one kind and virtual host, such as `queues "emails", "invoices" in vhost "orders"`. */
export function formatSubjects(objects: readonly FindingSubject[]): string {
  const [first] = objects
  if (!first) return ''
  const {kind, vhost} = first
  const names = objects.map(({name}) => (kind === 'node' ? name : JSON.stringify(name)))
  const remainder = names.length > maxListed ? ` and ${names.length - maxListed} more` : ''
  const nameList = names.slice(0, maxListed).join(', ') + remainder
  const noun = names.length > 1 ? `${kind.replace(/y$/, 'ie')}s` : kind
  return `${noun} ${nameList}${vhost === undefined || vhost === '/' ? '' : ` in vhost ${JSON.stringify(vhost)}`}`
}

/** Formats arguments as a shell-quoted `rmqctl` command line. */
export const formatCommand = (args: readonly string[]) => `rmqctl ${shellJoin(args)}`

/** Converts a finding to its machine-readable form, in which `command` is a command line or `null`. */
export const findingToJson = ({clients, command, ...finding}: Finding): JsonObject => ({
  ...finding,
  clients: clients.map((client) => ({...client})),
  command: command ? formatCommand(command) : null,
})
