import {groupValues} from '../../lib/collections.ts'
import type {ClientApplication} from '../../model/application.ts'

/** An object that a finding is about. Nodes and users have no virtual host. */
export type FindingSubject = {
  kind:
    | 'node'
    | 'vhost'
    | 'user'
    | 'queue'
    | 'exchange'
    | 'policy'
    | 'operator policy'
    | 'shovel'
    | 'federation link'
    | 'upstream set'
    | 'feature flag'
    | 'plugin'
  vhost?: string
  name: string
}

/** Returns a virtual host as the object of a finding, for a problem that cannot be attributed to an exchange or a queue. */
export const vhostSubject = (name: string): FindingSubject => ({kind: 'vhost', name})

/** Returns the objects that a finding is about: the named queues or exchanges, or their virtual host if there are none. */
export const subjectsOrVhost = (kind: 'queue' | 'exchange', vhost: string, names: string[]): FindingSubject[] =>
  names.length > 0 ? names.map((name) => ({kind, vhost, name})) : [vhostSubject(vhost)]

/**
 * How serious a finding is. Only an error fails `doctor` or `check_upgrade`. For `doctor`, an error means that
 * something is being lost, or is stuck or down, now. A warning is for a future risk, or for a symptom that may be
 * intended, such as messages left in an error queue.
 */
export type Severity = 'error' | 'warning'

/** The default severity of each category of finding: first those of `doctor`, then those of `check_upgrade`. */
const severities = {
  blocked: 'error',
  down: 'error',
  'data-loss': 'warning',
  stuck: 'error',
  limit: 'warning',
  backlog: 'warning',
  leak: 'warning',
  unused: 'warning',
  replication: 'warning',
  version: 'warning',
  blocker: 'error',
  breaking: 'error',
  change: 'warning',
  unknown: 'warning',
} as const satisfies Record<string, Severity>

type FindingCategory = keyof typeof severities

/** A current or future problem that `doctor`, `describe_queue` or `check_upgrade` reports. */
export interface Finding {
  /** The kind of problem, as one word. */
  category: FindingCategory
  severity: Severity
  rule: string
  /** The problem, as a clause that follows the names of the objects. If there are no objects, it stands alone. */
  message: string
  objects: FindingSubject[]
  /** The applications that cause the problem or are affected by it. */
  clients: ClientApplication[]
  /** The arguments of a suggested rmqctl command. */
  command?: string[]
}

/** Builds the arguments of a command for one queue. A name that looks like a flag is placed after `--`. */
export const queueCommandArgs = (command: string, {vhost, name}: {vhost: string; name: string}, ...flags: string[]) =>
  name.startsWith('-') ? [command, '-p', vhost, ...flags, '--', name] : [command, '-p', vhost, name, ...flags]

/** Returns a finding about one queue that suggests `describe_queue`. */
export const queueFinding = ({vhost, name}: {vhost: string; name: string}, message: string): RuleFinding => ({
  objects: [{kind: 'queue', vhost, name}],
  message,
  command: queueCommandArgs('describe_queue', {vhost, name}),
})

/** Detects one kind of problem. `find` works on data that was fetched beforehand, and sends no requests. */
export interface DiagnosticRule<Input> {
  name: string
  category: FindingCategory
  /** The severity of the rule's findings, if it differs from the default of the category. */
  severity?: Severity
  find(input: Input): RuleFinding[]
}

/** What a rule reports, which `runRules` completes to a `Finding`. */
export type RuleFinding = Pick<Finding, 'message' | 'objects' | 'command'> &
  Partial<Pick<Finding, 'clients' | 'severity'>> & {
    /** Rebuilds the finding for a subset of its objects, so that `--ignore` can hide the others. */
    restrictTo?: (isKept: (name: string) => boolean) => RuleFinding
  }

/** Builds a finding that `--ignore` can split. `describe` must accept any subset of `items`. */
export const divisibleFinding = <T extends {name: string}>(
  items: T[],
  describe: (items: T[]) => RuleFinding,
): RuleFinding => ({...describe(items), restrictTo: (isKept) => describe(items.filter(({name}) => isKept(name)))})

/** Whether the user ignores a rule for the object with this name or, without a name, altogether. */
export type IgnoreTest = (rule: string, name?: string) => boolean

/** Whether `--ignore` hides a finding: its rule is ignored either altogether, or for all of its objects. */
export const isIgnoredFinding = ({rule, objects}: Finding, ignores: IgnoreTest): boolean =>
  objects.length === 0 ? ignores(rule) : objects.every(({name}) => ignores(rule, name))

/** Returns the findings in rule order. Ignored objects of a `divisibleFinding` get a finding of their own. */
export const runRules = <Input>(
  rules: readonly DiagnosticRule<Input>[],
  input: Input,
  ignores?: IgnoreTest,
): Finding[] =>
  rules.flatMap(({name: rule, category, severity = severities[category], find}) =>
    find(input)
      .flatMap((finding) => (ignores ? splitFinding(finding, (name) => ignores(rule, name)) : finding))
      .map(({restrictTo: _, ...finding}) => ({
        category,
        severity,
        rule,
        clients: [],
        ...finding,
      })),
  )

function splitFinding(finding: RuleFinding, isIgnored: (name: string) => boolean): RuleFinding[] {
  const {objects, restrictTo} = finding
  const isMixed = new Set(objects.map(({name}) => isIgnored(name))).size > 1
  return isMixed && restrictTo ? [restrictTo((name) => !isIgnored(name)), restrictTo(isIgnored)] : [finding]
}

/** Merges the findings of a cluster that was checked one virtual host at a time, without duplicates, in rule order. */
export function mergeFindings(parts: readonly Finding[][], rules: readonly {name: string}[]): Finding[] {
  if (parts.length === 1) return parts.flat()
  const rank = ({rule}: Finding) => rules.findIndex(({name}) => name === rule)
  return groupValues(parts.flat(), ({rule, message, objects}) => JSON.stringify([rule, message, objects]))
    .map((group) => ({...group[0], clients: mergeApplications(group.flatMap(({clients}) => clients))}))
    .sort((a, b) => rank(a) - rank(b))
}

const mergeApplications = (applications: readonly ClientApplication[]): ClientApplication[] =>
  groupValues(applications, ({connections: _, ...identity}) => JSON.stringify(identity)).map((group) => ({
    ...group[0],
    connections: group.flatMap(({connections}) => connections),
  }))

/** Whether a finding is an error rather than a warning. */
export const isError = ({severity}: Finding): boolean => severity === 'error'

/** Prepends connection flags to the suggested commands, so that they target the broker that was checked. */
export const prependCommandFlags = (findings: readonly Finding[], flags: readonly string[]): Finding[] =>
  findings.map((finding) => (finding.command ? {...finding, command: [...flags, ...finding.command]} : finding))

/** Returns a finding for the objects of each virtual host. Those without one, such as nodes, share a finding. */
export const findingsByVhost = <T extends {vhost?: string; name: string}>(
  kind: FindingSubject['kind'],
  objects: readonly T[],
  describe: (group: [T, ...T[]]) => Omit<RuleFinding, 'objects'>,
): RuleFinding[] =>
  groupValues(objects, ({vhost}) => vhost).map((all) =>
    divisibleFinding(all, (group) => ({
      objects: group.map(({vhost, name}) => ({kind, ...(vhost !== undefined && {vhost}), name})),
      ...describe(group as [T, ...T[]]),
    })),
  )
