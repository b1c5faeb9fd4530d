import {notFound} from './management.ts'

type Fields = Record<string, unknown>

/**
 * Responds to a request for one object, or for a part of a listing, from the listings that a test has mocked.
 *
 * @param bodies by path, such as `/api/queues/%2F`
 * @returns `undefined` for any other request
 */
export function deriveResponse(bodies: Record<string, unknown>, pathname: string): [number, object] | undefined {
  const [, , resource, ...segments] = pathname.split('/')
  const [first, second, third, , fifth] = segments.map(decodeURIComponent)
  const select = (path: string, fields: Fields) =>
    ((bodies[`/api/${path}`] ?? []) as Fields[]).filter((each) =>
      Object.entries(fields).every(([field, value]) => value === undefined || each[field] === value),
    )
  const one = ([object]: Fields[]): [number, object] => (object ? [200, object] : [404, notFound])
  switch (`${resource} ${segments.length}`) {
    case 'vhosts 1':
    case 'users 1':
      return one(select(String(resource), {name: first}))
    case 'vhosts 2':
      return [200, select(String(second), {vhost: first})]
    case 'users 2':
      return [200, select(String(second), {user: first})]
    case 'permissions 2':
      return one(select(`users/${second}/permissions`, {vhost: first}))
    case 'exchanges 1':
      return [200, select('exchanges', {vhost: first})]
    case 'exchanges 2':
      if (second === 'amq.default') return [200, {name: ''}]
      return one(select(`exchanges/${segments[0]}`, {name: second}))
    case 'queues 2':
      return one(select(`queues/${segments[0]}`, {name: second}))
    case 'bindings 5':
      return [200, select(`exchanges/${segments[0]}/${segments[2]}/bindings/source`, {destination: fifth})]
    case 'shovels 1':
      return [200, select('shovels', {vhost: first})]
    case 'parameters 1':
    case 'parameters 2':
      return [200, select('parameters', {component: first, vhost: second})]
    case 'parameters 3':
      return one(select('parameters', {component: first, vhost: second, name: third}))
    default:
      return undefined
  }
}
