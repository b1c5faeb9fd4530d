import type {Json, JsonObject} from '../../../lib/json.ts'
import {createMatcher, findCatchAllProblem, MatchBudget} from '../../../lib/patterns.ts'
import {type Category, categories} from '../kinds/kind.ts'
import type {NamePredicate} from './desired_state.ts'
import type {DefinitionsDocument} from './documents.ts'
import type {LoadLog} from './log.ts'
import {quote} from './naming.ts'
import type {LoadOptions} from './options.ts'
import type {ResolvedDocument} from './resolver.ts'

/** The `rmqctl` section of a definitions document. */
interface FileSettings {
  cluster?: string
  vhost?: string | undefined
  covers_vhosts?: boolean
  allow_invalid_arguments?: boolean
  owns?: {name: string} | undefined
  absent?: Partial<Record<Category, JsonObject[]>>
}

/** The default virtual host and the `rmqctl.owns` pattern that apply to the objects of one definitions document. */
export interface DocumentSettings {
  /** The virtual host that `--vhost` or the file names, if any. */
  namedVhost: string | undefined
  /** The virtual host that the file names, even if `--vhost` overrides it. */
  originalVhost: Json | undefined
  /** The virtual host for objects that do not specify one. */
  vhost: string
  /** The default virtual host for display: the `${env:…}` reference instead of its value, if that is secret. */
  redactedVhost: string
  /** The pattern in `rmqctl.owns.name`, from which `owns` is compiled. */
  ownsPattern: string | undefined
  owns: NamePredicate | undefined
}

/** The top-level lists of a definitions file whose objects belong to no virtual host. */
export const clusterWideCategories: readonly Category[] = ['users', 'vhosts', 'global_parameters']

/** Returns the `rmqctl` section of a valid document, without inherited settings. */
export const getOwnSettings = (definitions: JsonObject): FileSettings =>
  (definitions.rmqctl as FileSettings | undefined) ?? {}

/** Resolves the `rmqctl` section of each document. Read them in order, because they inherit from earlier ones. */
export class SettingsReader {
  /** The expected cluster name, from the last document read that sets `rmqctl.cluster`. */
  cluster: string | undefined
  /** The settings of the previous document, which also apply to the following documents of its file. */
  #previous: {file: string; settings: FileSettings} = {file: '', settings: {}}
  /** The `rmqctl.vhost` and `rmqctl.owns` that `--override` files inherit, if the base files agree on them. */
  #commonSettings: FileSettings | undefined
  /** Maps each resolved value of `rmqctl.vhost` to its display form, which may be a `${env:…}` reference. */
  readonly #redactedVhosts = new Map<string | undefined, string | undefined>()
  readonly #matchBudget = new MatchBudget()
  readonly #options: Omit<LoadOptions, 'access'>
  readonly #log: LoadLog

  constructor(options: Omit<LoadOptions, 'access'>, log: LoadLog) {
    this.#options = options
    this.#log = log
  }

  /** Returns the settings of a document, and logs problems in its `rmqctl` section. */
  async read(document: ResolvedDocument): Promise<DocumentSettings> {
    const {definitions, redacted, isExport} = document
    const settings = this.#inherit(document)
    if (settings.cluster !== undefined) await this.#setCluster(document, settings.cluster)

    const namedVhost = this.#options.vhost ?? settings.vhost
    // Otherwise, an export of one virtual host could be applied to a different one.
    if (isExport && hasItemWithoutVhost(definitions) && namedVhost === undefined && !this.#options.isValidationOnly)
      await this.#log.addProblem(document, [], 'this is an export of one virtual host: specify the target with --vhost')
    const vhost = namedVhost ?? this.#options.defaultVhost
    this.#redactedVhosts.set(getOwnSettings(definitions).vhost, getOwnSettings(redacted).vhost)

    const ownsPattern = settings.owns?.name
    const owns = ownsPattern === undefined ? undefined : await this.#compileOwns(document, ownsPattern)
    const originalVhost = settings.vhost ?? definitions.original_vhost_name
    return {
      namedVhost,
      originalVhost,
      vhost,
      redactedVhost: this.#redactedVhosts.get(vhost) ?? vhost,
      ownsPattern,
      owns,
    }
  }

  #inherit({file, definitions, layer}: ResolvedDocument): FileSettings {
    const fromOtherFiles = layer > 0 ? this.#commonSettings : {}
    const inherited = file === this.#previous.file ? this.#previous.settings : fromOtherFiles
    const settings = {...inherited, ...getOwnSettings(definitions)}
    this.#previous = {file, settings}
    if (layer === 0 && hasItemWithoutVhost(definitions))
      this.#commonSettings = intersectSettings(settings, this.#commonSettings)
    return settings
  }

  async #setCluster(document: ResolvedDocument, cluster: string): Promise<void> {
    if (document.layer === 0 && this.cluster !== undefined && cluster !== this.cluster)
      await this.#log.addProblem(
        document,
        ['rmqctl', 'cluster'],
        `another file is for the cluster ${quote(this.cluster)}`,
      )
    this.cluster = cluster
  }

  async #compileOwns(document: DefinitionsDocument, pattern: string): Promise<NamePredicate | undefined> {
    const path = ['rmqctl', 'owns', 'name']
    const compile = (source: string) =>
      createMatcher(new RegExp(source, 'u'), `${document.file}: rmqctl.owns.name`, this.#matchBudget)
    const problem = findCatchAllProblem(pattern, compile)
    if (problem) await this.#log.addProblem(document, path, `${quote(pattern)} ${problem}`)
    try {
      return compile(pattern)
    } catch {
      await this.#log.addProblem(document, path, `${quote(pattern)} is not a valid regular expression`)
      return undefined
    }
  }
}

const intersectSettings = ({vhost, owns}: FileSettings, commonSettings: FileSettings = {vhost, owns}): FileSettings =>
  vhost === commonSettings.vhost && owns?.name === commonSettings.owns?.name ? commonSettings : {}

const hasItemWithoutVhost = (definitions: JsonObject) =>
  categories.some((category) => lacksVhost(category, definitions[category]))

const lacksVhost = (category: Category, items: unknown) =>
  !clusterWideCategories.includes(category) &&
  (items as JsonObject[] | undefined)?.some(({vhost}) => vhost === undefined) === true
