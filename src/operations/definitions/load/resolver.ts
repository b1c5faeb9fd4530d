import {mapItems} from '../../../client/api/definitions/items.ts'
import {mapValues} from '../../../lib/collections.ts'
import {type JsonObject, someScalar} from '../../../lib/json.ts'
import {supports} from '../../../model/capabilities.ts'
import {exchangeFlags} from '../../../model/topology.ts'
import {unblockUsers} from '../../exports/journals.ts'
import {restoreDiverted} from '../../exports/own_objects.ts'
import {globalParameter, parameter, user} from '../kinds/index.ts'
import type {Kind} from '../kinds/kind.ts'
import type {SchemaViolation} from '../kinds/validation.ts'
import {type DocumentPath, toMap} from '../kinds/values.ts'
import {ItemFilter} from '../plan/item_filter.ts'
import type {Access} from './access.ts'
import type {DefinitionsDocument} from './documents.ts'
import {findExcludedKind, isNameField} from './exclusions.ts'
import {type InterpolationResult, interpolate, type ResolvedReference} from './interpolation.ts'
import type {LoadLog} from './log.ts'
import {describeField} from './naming.ts'
import type {LoadOptions} from './options.ts'
import {expectsString, findSchemaViolations} from './schema.ts'
import {
  describeMisplacedReference,
  findSecrets,
  registerSecrets,
  restoreReferences,
  selectSecretReferences,
} from './secrets.ts'
import {findIntendedPlace, omitUnknownFields} from './unknown_fields.ts'

/** A valid document with resolved references. The inherited `value` still has the unresolved ones. */
export interface ResolvedDocument extends DefinitionsDocument {
  /** The contents of the document, with `${env:…}` and `${file:…}` references replaced by their values. */
  definitions: JsonObject
  /** The contents of the document for display, with `${env:…}` and `${file:…}` in place of secrets. */
  redacted: JsonObject
  references: readonly ResolvedReference[]
  /** The unknown fields that have been removed from the document, other than comments. */
  unknownFields: readonly DocumentPath[]
  /** The RabbitMQ version that exported the document; `undefined` if it is not an export. */
  exportVersion: string | undefined
  isExport: boolean
  /** The position of the document's file among the `--override` files, starting at 1; 0 for all base files. */
  layer: number
}

type Unresolved = InterpolationResult['unresolved']

const credentialKinds = new Set<Kind | undefined>([user, parameter, globalParameter])

/** Resolves the references in documents, validates the results and registers their secrets for redaction. */
export class DocumentResolver {
  readonly #options: Omit<LoadOptions, 'access'>
  readonly #filter: ItemFilter
  readonly #access: Access
  readonly #fileNames: readonly string[]
  readonly #log: LoadLog

  constructor(options: Omit<LoadOptions, 'access'>, access: Access, fileNames: readonly string[], log: LoadLog) {
    this.#options = options
    this.#filter = options.filter ?? new ItemFilter()
    this.#access = access
    this.#fileNames = fileNames
    this.#log = log
  }

  /** Resolves the references in one document, validates it and logs its problems. Returns `undefined` if it is unusable. */
  async resolve(written: DefinitionsDocument, layer: number): Promise<ResolvedDocument | undefined> {
    const {value: known, ignored: unknownFields} = omitUnknownFields(written.value)
    const source = {...written, value: known}
    const version = source.value.rabbitmq_version ?? source.value.rabbit_version
    const isExport = version !== undefined
    const {value, replaced, unresolved} = isExport
      ? {value: normalizeExport(source.value), replaced: [], unresolved: []}
      : await this.#interpolate(source)
    const definitions = value as JsonObject
    const secretReferences = selectSecretReferences(definitions, replaced, this.#fileNames)
    const document = {
      ...source,
      definitions,
      redacted: restoreReferences(definitions, source.value, secretReferences),
      references: replaced,
      unknownFields,
      exportVersion: isExport ? String(version) : undefined,
      isExport,
      layer,
    }

    if (!(await this.#checkSecretPositions(document, secretReferences))) return undefined
    await this.#reportUnresolved(document, unresolved)
    if (isExport) await this.#rejectReferences(document)
    if (!(await this.#checkSchema(document, unresolved))) return undefined
    registerSecrets(this.#options.context.io, definitions, secretReferences)
    return document
  }

  async #interpolate({value, file}: DefinitionsDocument) {
    // The guard needs rmqctl's credentials, for which it may have to prompt.
    if (!someScalar(value, (scalar) => typeof scalar === 'string' && scalar.includes('${')))
      return {value, replaced: [], unresolved: []}
    const guard = await this.#access.createGuard(value)
    const resolve = (isSkipped?: (path: DocumentPath) => boolean) =>
      interpolate(this.#options.context.env, value, file, expectsString, guard, isSkipped)
    if (this.#filter.isEmpty) return resolve()
    const {value: named} = resolve((path) => !isNameField(path))
    // Other kinds are resolved if possible, to redact their values: risks show the settings of live queues and policies.
    return resolve((path) => credentialKinds.has(findExcludedKind(this.#filter, named, path)))
  }

  /** Returns `false` if a reference puts a secret where rmqctl cannot redact it, such as in an object's name. */
  async #checkSecretPositions(
    document: DefinitionsDocument,
    references: readonly ResolvedReference[],
  ): Promise<boolean> {
    for (const reference of references) {
      const problem = describeMisplacedReference(reference)
      if (!problem) continue
      await this.#log.addProblem(document, reference.path, problem)
      return false
    }
    return true
  }

  async #reportUnresolved(document: ResolvedDocument, unresolved: Unresolved): Promise<void> {
    for (const {path, message, isInvalid} of unresolved) {
      if (!isInvalid && findExcludedKind(this.#filter, document.definitions, path)) continue
      const hint = path[0] === 'users' ? '. Set it, or omit the password to keep the current one' : ''
      if (isInvalid) await this.#log.addProblem(document, path, message)
      else if (this.#options.isValidationOnly) await this.#log.addNote(document, path, message)
      else await this.#log.addProblem(document, path, `${message}${hint}`)
    }
  }

  /**
   * Exports are not interpolated, so the literal text of a reference in a secret field would become the password. No broker
   * exports the `password` of a user, but a parameter may hold `${NAME}`, which only a plan refuses.
   */
  async #rejectReferences(document: DefinitionsDocument): Promise<void> {
    for (const {path, text} of findSecrets(document.value))
      if (path[0] === 'users' ? text.includes('${') : /\$\{(?:env|file):/.test(text))
        await this.#log.addProblem(
          document,
          path,
          `${describeField(document.value, path)} has a reference, but references are not interpolated in exports. Delete rabbit_version and rabbitmq_version from the file, and write \${env:NAME} or \${file:PATH}`,
        )
  }

  /** Returns whether a document matches the schema, apart from its unresolved references, and logs the violations. */
  async #checkSchema(document: ResolvedDocument, unresolved: Unresolved): Promise<boolean> {
    const {definitions, redacted, layer} = document
    const allowsInvalid = toMap(definitions.rmqctl).allow_invalid_arguments === true
    const isUnresolved = (path: DocumentPath) =>
      unresolved.some((reference) => reference.path.join('\0') === path.join('\0'))
    // An import accepts an empty name.
    const isHeld = ({path, keyword}: SchemaViolation) =>
      keyword === 'minLength' && path[2] === 'name' && (document.isExport || allowsInvalid)
    const violations = findSchemaViolations(definitions, layer > 0).filter(
      (each) => !isUnresolved(each.path) && !isHeld(each),
    )
    for (const {path, keyword, message} of violations) {
      const place = keyword === 'false' && findIntendedPlace(path.slice(0, -1), String(path.at(-1)))
      const problem = place ? `must be nested under ${place}` : message
      await this.#log.addProblem(document, path, `${describeField(redacted, path)} ${problem}`)
    }
    return violations.length === 0
  }
}

function normalizeExport(document: JsonObject): JsonObject {
  const hasMd5Hashes = supports(String(document.rabbit_version), 'md5Exports')
  return mapItems(unblockUsers(restoreDiverted(document)), {
    // Up to 3.5, RabbitMQ supported only MD5 hashes, and exports do not name the algorithm.
    users: (item) => (hasMd5Hashes ? {hashing_algorithm: 'rabbit_password_hashing_md5', ...item} : item),
    // The broker exports the text that it has imported, and 3.10 `undefined` for a missing flag. `"true"` stays an error,
    // because it does not mean what it says.
    exchanges: (exchange) =>
      mapValues(exchange, (value, field) =>
        exchangeFlags.includes(field) && (value === 'false' || value === 'undefined') ? false : value,
      ),
  })
}
