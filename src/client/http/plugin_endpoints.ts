import {HttpError} from '../../lib/errors.ts'

/** The plugins that add endpoints to the management API, by the first segment of their paths. */
const pluginsByResource = new Map([
  ['shovels', 'rabbitmq_shovel_management'],
  ['federation-links', 'rabbitmq_federation_management'],
  ['stream', 'rabbitmq_stream_management'],
])

/**
 * Returns a 404 HttpError for the response of a disabled plugin's endpoint, or else `undefined`. RabbitMQ takes an
 * unknown path for a static file, and responds with an empty 400 instead of 404 if the path has an encoded slash or
 * backslash (seen on 3.13.7 to 4.3).
 *
 * @param path including `/api`
 */
export function findDisabledPluginError(
  path: string,
  {status, text}: {status: number; text: string},
): HttpError | undefined {
  const [pathname = ''] = path.split('?')
  const plugin = pluginsByResource.get(pathname.split('/')[2] ?? '')
  if (!plugin || status !== 400 || text !== '' || !/%(2F|5C)/i.test(pathname)) return undefined
  return new HttpError(404, '', {
    summary: `the broker has no endpoint ${pathname}`,
    detail: `enable its plugin ${plugin}.`,
  })
}
