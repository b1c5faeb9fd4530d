import {findMisspelled, isMisspelling} from '../../lib/spelling.ts'
import {listPageNames} from './doc_pages.ts'
import type {Invocation} from './invocation.ts'
import {type Command, listCommands} from './manifest.ts'
import {getToolName} from './tools.ts'

/** The commands to suggest for names from rabbitmqadmin v2 and for common guesses. The first match wins. */
const equivalents: ReadonlyArray<[guess: RegExp, commandLine: string]> = [
  [/^auth_attempts/, 'list_node_auth_attempt_stats'],
  [/^(clear|empty)_queue/, 'purge_queue'],
  [/^config_file_add/, 'config add'],
  [/^config_file_delete/, 'config remove'],
  [/^config_file_show_path/, 'config path'],
  [/^config_file_update/, 'config edit'],
  [/^(config_file|show_endpoint)/, 'config show'],
  [/^(connections_list_of_user|list_user_connections|users_connections)/, 'list_connections --where user=NAME'],
  [/^definitions_export/, 'export_definitions'],
  [/^definitions_import/, 'import_definitions'],
  [/^(deprecated_features_list_used|list_deprecated_features_in_use)/, 'list_deprecated_features --used'],
  [/^((exchanges|queues?)_)?bind(_|$)/, 'declare_binding'],
  [/^((exchanges|queues?)_)?unbind/, 'delete_binding'],
  [/^(federation_)?declare_upstream/, 'declare_federation_upstream'],
  [/^(federation_delete|delete|delete_federation)_upstream/, 'clear_parameter federation-upstream'],
  [/^(federation_list_all|list|list_federation)_upstreams/, 'list_parameters'],
  [/^get_messages/, 'get_messages'],
  [/^health_check_cluster_wide_alarms/, 'diagnostics check_alarms'],
  [/^health_check_deprecated/, 'check_if_any_deprecated_features_are_used'],
  [/^health(_check)?$/, 'doctor'],
  [/^(nodes|show)_memory_breakdown/, 'diagnostics memory_breakdown'],
  [/^operator_policies_(patch|(update|delete)_definition)/, 'update_operator_policy'],
  [/^policies_(patch|(update|delete)_definition)/, 'update_policy'],
  [/^policies_declare/, 'set_policy'],
  [/^policies_list_matching/, 'diagnostics list_policies_that_match'],
  [/^passwords_salt/, 'hash_password'],
  [/^plugins_list/, 'plugins list'],
  [/^(queues|streams)_show/, 'describe_queue'],
  [/^set_password/, 'change_password'],
  [/^shell_completions/, 'completion'],
  [/^(show_)?overview/, 'status'],
  [/^shovels_declare/, 'declare_shovel'],
  [/^(streams_declare|declare_stream)(_|$)/, 'declare_queue --type stream'],
  [/^(streams_delete|delete_stream)(_|$)/, 'delete_queue'],
  [/^(streams_list|list_streams)(_|$)/, 'list_queues --where type=stream'],
  [/^vhosts_delete_multiple/, 'delete_vhost --match PATTERN'],
]

const readVerbs = new Set(['describe', 'get', 'list', 'ls', 'see', 'show', 'status', 'view'])
const fillers = new Set(['', 'all', 'diagnostics', 'health', 'if', 'in', 'of'])
const synonyms = new Map([
  ...['add', 'create', 'set'].map((verb) => [verb, 'declare'] as const),
  ...['clear', 'drop', 'remove', 'rm'].map((verb) => [verb, 'delete'] as const),
])

type Guess = Pick<Invocation, 'manifest' | 'tool' | 'topic' | 'name' | 'args'>

/**
 * Finds the command that an unknown one may stand for. A command that makes changes is suggested only if the user has typed its verb, a
 * synonym or a misspelling of it.
 *
 * @returns a command line without the name of the program, such as `diagnostics check_alarms`
 */
export function suggestCommand(guess: Guess): string | undefined {
  const {manifest, tool, topic, name, args} = guess
  const namedTopic = ['', ...tool.subtopics].find((each) => getToolName(each) === name)
  if (namedTopic !== undefined) {
    // The other arguments may be secret.
    const command = listCommands(manifest, namedTopic).get(args[0] ?? '')?.name
    return toCommandLine({topic: namedTopic, name: command ?? '<command>'})
  }
  const candidates = [...listCommands(manifest, topic).values()].filter((command) => mayBeMisspelled(command, name))
  const names = candidates.map((command) => command.name)
  const inTopic = (match: string | undefined) => match && toCommandLine({topic, name: match})
  const phrase = [topic, name, ...args].filter(Boolean).join('_')
  const page = topic === '' ? findMisspelled(name, [...tool.subtopics, ...listPageNames(guess)]) : undefined
  return (
    inTopic(findMisspelled(name, names)) ??
    equivalents.find(([pattern]) => pattern.test(phrase))?.[1] ??
    findByKeywords(guess) ??
    inTopic(findCompletion(name, names)) ??
    (page && `help ${page}`)
  )
}

/** A one-word write command that needs --via is never suggested, so that `stomp` does not lead to `stop`. */
function mayBeMisspelled({name, entry}: Command, guess: string): boolean {
  if (entry.effect === 'read') return true
  const [verb = '', object] = splitWords(name)
  if (object === undefined && entry.viaReason) return false
  const [guessedVerb = ''] = splitWords(guess)
  if (readVerbs.has(guessedVerb)) return guessedVerb === verb
  return (object !== undefined && guess.startsWith(verb)) || isMisspelling(guessedVerb, verb)
}

function findCompletion(prefix: string, names: readonly string[]): string | undefined {
  const [match, another] = names.filter((name) => name.startsWith(prefix))
  return another === undefined && prefix.length > 2 ? match : undefined
}

/** Finds the command with the same keywords, such as list_queues for `queues list` or `show_queues`. */
function findByKeywords({manifest, tool, topic, name, args}: Guess): string | undefined {
  const commands = ['', ...tool.subtopics].flatMap((each) => [...listCommands(manifest, each).values()])
  for (const argCount of [2, 1, 0]) {
    const phrase = [topic, name, ...args.slice(0, argCount)].join(' ')
    const keywords = toKeywords(phrase)
    const [shortest] = commands
      .filter((command) => command.entry.effect === 'read' || !hasReadVerb(`${phrase} ${command.name}`))
      .map(toCommandLine)
      .filter((line) => keywords !== '' && toKeywords(line) === keywords)
      .sort((a, b) => a.length - b.length)
    if (shortest) return shortest
  }
  return undefined
}

/** Returns the sorted keywords in the singular, without verbs that only read: `list_queues` becomes `queue`. */
const toKeywords = (phrase: string) =>
  splitWords(phrase)
    .filter((word) => !fillers.has(word) && !readVerbs.has(word))
    .map((word) => synonyms.get(word) ?? word.replace(/ies$/, 'y').replace(/s$/, ''))
    .sort()
    .join(' ')

const splitWords = (phrase: string) => phrase.toLowerCase().split(/[-_: ]/)

const hasReadVerb = (phrase: string) => splitWords(phrase).some((word) => readVerbs.has(word))

const toCommandLine = ({topic, name}: Pick<Command, 'topic' | 'name'>) => `${topic} ${name}`.trim()
