import type {Application} from '../../client/api/clients.js'

/** What a finding is about. A node has no virtual host. */
export interface Subject {
  kind:
    | 'node'
    | 'vhost'
    | 'queue'
    | 'exchange'
    | 'policy'
    | 'operator policy'
    | 'shovel'
    | 'federation link'
    | 'feature flag'
    | 'plugin'
  vhost?: string
  name: string
}

/** For a problem of clients that cannot be told from an exchange or a queue. */
export const inVhost = (name: string): Subject => ({kind: 'vhost', name})

/** Something that is wrong, or that will be. */
export interface Finding {
  /** How bad it is, in one word. */
  level: string
  /** The name of the rule that found it. */
  rule: string
  /** A clause that goes on after the names of the objects, or a sentence if there are none. */
  message: string
  objects: Subject[]
  /** The applications that cause it or suffer from it. */
  clients: Application[]
  /** The words of a command of rmqctl that helps. */
  command?: string[]
}

/** The words of a command for one queue, whose name may look like an option. */
export const onQueue = (command: string, {vhost, name}: {vhost: string; name: string}, ...options: string[]) =>
  name.startsWith('-') ? [command, '-p', vhost, ...options, '--', name] : [command, '-p', vhost, name, ...options]

/** A kind of problem. `find` looks for it in facts that were read before, and asks nobody. */
export interface Rule<Facts> {
  name: string
  level: string
  find(facts: Facts): (Omit<Finding, 'level' | 'rule' | 'clients'> & {clients?: Application[]})[]
}

/** Applies rules in their order, which is that of the result. */
export const findAll = <Facts>(rules: readonly Rule<Facts>[], facts: Facts): Finding[] =>
  rules.flatMap(({name, level, find}) => find(facts).map((found) => ({level, rule: name, clients: [], ...found})))

/** Puts options in front of the commands that help, so that they reach the broker that was examined. */
export const withOptions = (findings: readonly Finding[], options: readonly string[]): Finding[] =>
  findings.map((finding) => (finding.command ? {...finding, command: [...options, ...finding.command]} : finding))
