import * as environment from '../../../client/api/environment.js'
import {listDeprecated, listFlags} from '../../../client/api/features.js'
import {listUnsynchronised} from '../../../client/api/mirrors.js'
import * as overview from '../../../client/api/overview.js'
import * as session from '../../../client/api/session.js'
import {findIfVisible, takeSnapshot} from '../../../client/api/snapshot.js'
import {isAtLeast} from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'
import {lookUp, parseTerm} from '../../../lib/erlang/parse.js'
import {Atom, TermMap} from '../../../lib/erlang/term.js'
import {listed} from '../../../lib/text.js'
import {Cluster} from '../cluster.js'
import type {Upgrade} from './facts.js'

/** What a running cluster tells about itself. */
export type Facts = Omit<Upgrade, 'to' | 'path'>

export async function readFacts(client: HttpClient): Promise<Facts> {
  const hidden: string[] = []
  const {rabbitmq_version: from} = await overview.get(client)
  const [snapshot, runtime, flags, deprecated, text, caller] = await Promise.all([
    takeSnapshot(client),
    overview.getRuntime(client),
    findIfVisible('the feature flags', listFlags(client), hidden),
    isAtLeast(from, '3.13') ? findIfVisible('deprecated features', listDeprecated(client, 'used'), hidden) : undefined,
    environment.getTextIfAny(client),
    session.whoami(client),
  ])
  hidden.push(...snapshot.hidden)
  if (!session.isAdministrator(caller)) hidden.unshift('virtual hosts that it has no access to')
  return {
    cluster: new Cluster(snapshot),
    from,
    erlang: runtime.erlang_version,
    flags,
    deprecated: deprecated?.map(({name}) => name),
    ...readSettings(text),
    unsynchronised: isAtLeast(from, '4.0') || snapshot.nodes.length === 1 ? [] : await listUnsynchronised(client),
    gaps:
      hidden.length > 0
        ? [`user '${caller.name}' may not see ${listed(hidden)}: ask again with the administrator tag`]
        : [],
  }
}

/** Reads the settings that rules need from the application environment of a node. */
function readSettings(text: string | undefined): Pick<Upgrade, 'largestMessage' | 'permitted'> {
  if (text === undefined) return {}
  const environment = parseTerm(text)
  const largest = lookUp(environment, 'rabbit', 'max_message_size')
  const permits = lookUp(environment, 'rabbit', 'permit_deprecated_features')
  return {
    largestMessage: largest === undefined ? undefined : Number(largest),
    permitted: new Set(
      permits instanceof TermMap
        ? permits.entries.flatMap(([name, isPermitted]) =>
            name instanceof Atom && isPermitted === true ? [name.name] : [],
          )
        : [],
    ),
  }
}
