import type {Command} from '@oclif/core/command'
import {mapValues} from '../../lib/collections.ts'
import type {ExitName} from '../../lib/errors.ts'
import type {Effect} from './command_class.ts'
import {extensionHelpGroup} from './flags.ts'

/** The static members of a command that oclif copies into its manifest. */
interface CommandStatics {
  id: string
  aliases: string[]
  summary: string
  description?: string
  usage?: string
  section: string
  effect: Effect
  examples: string[]
  guides: string[]
  limitation?: string
  access?: string
  viaReason?: string
  exits?: Partial<Record<ExitName, string>>
  isExtension?: boolean
  supportsNagios?: boolean
}

/** What the help, the manual pages and the command reference say about a command. */
export interface ManifestEntry extends CommandStatics {
  usage: string
  args: Record<string, {name: string; description: string; required?: boolean; multiple?: boolean}>
  /** The flags that the command's class declares, which omits most global ones. */
  flags: Record<string, ManifestFlag>
  /** The sorted names of the columns that the command can print, or can test with a flag such as --where. */
  columns: string[] | undefined
}

export interface ManifestFlag {
  name: string
  type: string
  char?: string | undefined
  /** The placeholder for the value, such as `<vhost>`; `undefined` for a boolean flag. */
  helpValue?: string | undefined
  summary: string
  hidden?: boolean
  /** Whether the help omits the flag in compatibility mode. */
  isExtension: boolean
}

/** Converts a command of `oclif.manifest.json` for the help: adds a usage line, and appends default values to descriptions. */
export function describeCommand(cached: Command.Cached): ManifestEntry {
  const statics = cached as Command.Cached & CommandStatics
  const columns = Object.keys(cached.columns ?? {}).sort()
  // The flags of a group, such as those of all lists, come last.
  const flags = Object.values(cached.flags).sort((a, b) => Number(!b.helpGroup) - Number(!a.helpGroup))
  return {
    ...statics,
    ...(cached.state === 'beta' && markAsBeta(statics)),
    usage: statics.usage ?? deriveUsage(cached),
    args: mapValues(cached.args, (arg) => ({...arg, description: withDefault(arg.description, arg.default)})),
    flags: Object.fromEntries(flags.map((flag) => [flag.name, describeFlag(flag)])),
    columns: columns.length > 0 ? columns : undefined,
  }
}

const markAsBeta = ({summary, description = summary}: CommandStatics) => ({
  summary: `${summary} (beta)`,
  description: `${description}. This command is in beta: its options and output may still change`,
})

function describeFlag(flag: Command.Flag.Cached): ManifestFlag {
  const summary = withDefault(flag.summary ?? flag.description, flag.default)
  return {
    ...flag,
    helpValue: flag.type === 'option' ? `${flag.helpValue ?? `<${flag.options?.join('|') ?? 'value'}>`}` : undefined,
    summary: flag.required ? `${summary} (required)` : summary,
    isExtension: flag.helpGroup === extensionHelpGroup,
  }
}

/** Builds a usage line from the flags and arguments, such as `purge_queue [--vhost <vhost>] <queue>`. */
function deriveUsage({id, args, flags}: Command.Cached): string {
  const bracket = (text: string, isRequired = false) => (isRequired ? text : `[${text}]`)
  const flagUsages = Object.values(flags)
    .filter(({name, hidden, helpGroup}) => !hidden && !helpGroup && !['timeout', 'watch'].includes(name))
    .map((flag) => bracket(`--${flag.name} ${describeFlag(flag).helpValue ?? ''}`.trimEnd(), flag.required))
  const argUsages = Object.values(args).map(({name, multiple, required}) =>
    bracket(multiple ? `<${name}> ...` : `<${name}>`, required),
  )
  return [id.split(':').at(-1), ...flagUsages, ...argUsages].join(' ')
}

function withDefault(text = '', value: unknown): string {
  const isShown = ['string', 'number'].includes(typeof value) && value !== '' && !text.includes('(default')
  return isShown ? `${text} (default: ${value})` : text
}
