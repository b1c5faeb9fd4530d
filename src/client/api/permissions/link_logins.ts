import {listUris, parseUri} from '../../../lib/amqp_uri.ts'
import {NothingChanged} from '../../../lib/errors.ts'
import {isObject, type Json} from '../../../lib/json.ts'
import {escapePattern} from '../../../lib/text.ts'
import type {HttpClient} from '../../http/client.ts'
import {needAll} from '../../http/needs.ts'
import {isLoopback} from '../../http/options.ts'
import {findListeners} from '../cluster.ts'
import * as session from '../session/index.ts'
import {exists as vhostExists} from '../vhosts/access.ts'
import {findOwn} from './index.ts'

type Parameter = Partial<Record<'component' | 'name' | 'value', Json>>

/** The virtual hosts that a plan creates, and those in which it gives the user permissions. */
interface Planned {
  newVhosts?: readonly string[]
  grantedVhosts?: readonly string[]
}

/**
 * Refuses a shovel or a federation upstream that logs in to this cluster as the current administrator, in a virtual host
 * where that user has no permissions. rmqctl's own commands work there, but the link could never connect.
 *
 * @throws NothingChanged (77)
 */
export async function checkLinkLogins(client: HttpClient, parameter: Parameter, planned: Planned = {}): Promise<void> {
  const all = listLogins(parameter)
  const login = all.length > 0 && (await client.login.getCredentials())
  if (!login || 'token' in login) return
  const logins = all.filter(({user, vhost}) => user === login.username && !planned.grantedVhosts?.includes(vhost))
  if (logins.length === 0 || !session.isAdministrator(await session.whoami(client))) return
  const grants = await findOwn(client, [...new Set(logins.map(({vhost}) => vhost))])
  for (const {vhost, uri, isDirect} of logins.filter(({vhost}) => grants?.every((grant) => grant.vhost !== vhost))) {
    if (!planned.newVhosts?.includes(vhost) && !(await vhostExists(client, vhost))) continue
    if (!isDirect && !(await isOwnAddress(client, uri))) continue
    const noun = parameter.component === 'shovel' ? 'shovel' : 'upstream'
    throw new NothingChanged(
      `${noun} '${parameter.name}' would log in as user '${login.username}', which has no lasting permissions in vhost '${vhost}'. Put another user in its URI, or give this one permissions.`,
      'noPermission',
      {notes: [await session.describeGrant(client, vhost, needAll(toNamePattern(parameter)))]},
    )
  }
}

/** Without a user in its URI, only a direct AMQP 0-9-1 connection needs none. Any other logs in as `guest`. */
function listLogins({component, value}: Parameter) {
  if (!/^(shovel$|federation-upstream)/.test(String(component))) return []
  return listUris(value).flatMap(({field, uri}) => {
    const {user, address, vhost} = parseUri(uri) ?? {}
    const isLocal = isObject(value) && value[field.replace('uri', 'protocol')] === 'local'
    if (vhost === undefined || (!user && !address && !isLocal)) return []
    return {user: user || 'guest', vhost: vhost || '/', uri, isDirect: isLocal || !address}
  })
}

async function isOwnAddress(client: HttpClient, uri: string): Promise<boolean> {
  if (!URL.canParse(uri)) return false
  const {protocol, hostname, port} = new URL(uri)
  const isOwnHost = (node: string) =>
    isLoopback(hostname) || [new URL(client.url).hostname, node.split('@')[1]].includes(hostname)
  const number = Number(port || (protocol === 'amqps:' ? 5671 : 5672))
  return ((await findListeners(client)) ?? []).some((listener) => listener.port === number && isOwnHost(listener.node))
}

/** An upstream serves whatever objects its policies select. */
function toNamePattern({component, value}: Parameter): string {
  if (component !== 'shovel' || !isObject(value)) return '.*'
  const names = Object.entries(value).filter(([key]) => /^(src|dest)-(queue|exchange)$/.test(key))
  return [...names.map(([, name]) => escapePattern(String(name))), 'amq\\.(default|gen.*)'].join('|')
}
