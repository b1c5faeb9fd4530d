import {unescape as percentDecode} from 'node:querystring'
import type {RequiredPlugin} from '../../client/api/nodes/plugins.ts'
import * as parameters from '../../client/api/parameters.ts'
import {checkLinkLogins} from '../../client/api/permissions/link_logins.ts'
import {UnknownComponent} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {AlreadyApplied} from '../../client/http/guards.ts'
import {runCheck} from '../../client/http/revalidation.ts'
import {NothingChanged, ToolError} from '../../lib/errors.ts'
import {type Json, type JsonObject, toCanonicalJson} from '../../lib/json.ts'
import {redactSecrets} from '../../lib/redact.ts'
import {listItemFeatures} from '../../model/required_features.ts'
import {Redactor} from '../../output/redactor.ts'
import {type Difference, listDifferences, toMap} from '../definitions/kinds/values.ts'
import {findSecrets, redactReason} from '../definitions/load/secrets.ts'
import {preflight} from '../preflight.ts'
import {hasLocalUri} from '../state/link_uris.ts'

/** A dynamic shovel or a federation upstream. */
export interface Link {
  vhost: string
  name: string
  /** The value of the link's runtime parameter. */
  value: JsonObject
}

/** The names, defaults and checks that are specific to shovels, or to federation upstreams. */
export interface LinkKind {
  noun: string
  component: string
  plugin: RequiredPlugin
  /** The values that the broker uses for absent keys. */
  defaults: JsonObject
  /** Maps the old names of keys to the current ones. */
  renamedKeys?: Readonly<Record<string, string>>
  /**
   * Returns the risk of declaring the link over any existing `liveValue`, as a clause, or `undefined`.
   *
   * @throws ToolError if it cannot work, for example because a shovel's queue does not exist
   */
  check(client: HttpClient, link: Link, liveValue: JsonObject | undefined): Promise<string | undefined>
}

export interface DeclareOptions {
  replace: boolean
  'allow-data-loss': boolean
  'dry-run': boolean
}

/**
 * Creates a shovel or an upstream: `PUT /api/parameters/{component}/{vhost}/{name}`. An equivalent one is not written
 * again, because that would restart it.
 *
 * @returns a sentence that says what was done, or would be done in a dry run
 * @throws ToolError (65) if it exists with other settings and --replace is not given, (69) if the plugin is disabled or
 *   the broker rejects the definition
 * @throws NothingChanged (2) if it may lose messages and --allow-data-loss is not given, (77) for a missing tag
 */
export async function declareLink(
  client: HttpClient,
  kind: LinkKind,
  link: Link,
  options: DeclareOptions,
): Promise<string> {
  const {noun, component, plugin} = kind
  const features = listItemFeatures('parameters', {component, value: link.value})
  await preflight(client, {purpose: `declare this ${noun}`, features, tag: 'policymaker', plugins: [plugin]})
  let outcome = 'created'
  const check = async () => {
    const live = await parameters.find(client, {...link, component})
    await checkDeclaration(client, kind, link, live && toMap(live.value), options)
    outcome = live ? 'replaced' : 'created'
  }
  try {
    const guard = await runCheck(client, check)
    if (hasLocalUri({...link, component})) {
      const purpose = `give this ${noun} a URI without a host and a password`
      await preflight(client, {purpose, usesLocalUris: true})
    }
    await checkLinkLogins(client, {...link, component})
    if (options['dry-run']) return `The ${noun} would be ${outcome}`
    await parameters.set(client.withGuard(guard), {...link, component}).catch((error) => {
      throw error instanceof ToolError ? explainRejection(kind, link, error) : error
    })
    return `The ${noun} was ${outcome}`
  } catch (error) {
    if (error instanceof AlreadyApplied) return `The ${noun} already exists`
    throw error
  }
}

/** @throws AlreadyApplied if an equivalent link exists */
async function checkDeclaration(
  client: HttpClient,
  kind: LinkKind,
  link: Link,
  liveValue: JsonObject | undefined,
  options: DeclareOptions,
): Promise<void> {
  const {noun} = kind
  if (liveValue) {
    const differences = listDifferences({value: normalize(kind, link.value)}, {value: normalize(kind, liveValue)})
    if (differences.length === 0) throw new AlreadyApplied()
    if (!options.replace)
      throw new ToolError(
        `${noun} '${link.name}' already exists with different settings: ${differences.map(describeDifference).join(', ')}. To overwrite it, add --replace.`,
        'dataError',
      )
  }
  const risk = await kind.check(client, link, liveValue)
  if (risk && !options['allow-data-loss'])
    throw new NothingChanged(`${risk}. To declare the ${noun} anyway, add --allow-data-loss.`)
}

function normalize({defaults, renamedKeys = {}}: LinkKind, value: JsonObject): JsonObject {
  const entries = Object.entries(value).map(([key, setting]) => [
    renamedKeys[key] ?? key,
    key.endsWith('uri') ? [setting].flat() : setting,
  ])
  return {...defaults, ...Object.fromEntries(entries)}
}

function describeDifference({path, from, to}: Difference): string {
  const key = path.slice('value.'.length)
  const format = (value: Json | undefined) => (value === undefined ? 'none' : redactSecrets(toCanonicalJson(value)))
  return key.endsWith('uri') ? `${key} differs` : `${key} is ${format(from)} and not ${format(to)}`
}

function explainRejection({plugin}: LinkKind, link: Link, error: ToolError): ToolError {
  // The preflight does not see the plugins of the broker with every user tag.
  if (error instanceof UnknownComponent)
    return new ToolError(`a plugin is missing: on every node, run: rabbitmq-plugins enable ${plugin}`, 'unavailable')
  const redactor = new Redactor()
  for (const {text} of findSecrets({parameters: [{...link}]})) {
    redactor.add(text)
    redactor.add(percentDecode(text))
  }
  const message = redactReason(redactor, redactor.text(error.message))
  return message === error.message ? error : new ToolError(message, error.exit, {layout: error.layout})
}
