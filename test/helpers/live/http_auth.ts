import {once} from 'node:events'
import {createServer} from 'node:http'
import type {AddressInfo} from 'node:net'
import {text} from 'node:stream/consumers'

/**
 * Starts a server for RabbitMQ's HTTP authentication backend. It knows one user, an administrator with all permissions.
 * Call `close` to stop it.
 *
 * @see https://www.rabbitmq.com/docs/access-control#backends
 */
export async function startAuthServer() {
  const credentials = {username: 'operator', password: 's3cret'}
  const server = createServer(async (request, response) => {
    const form = new URLSearchParams(await text(request))
    if (form.get('username') !== credentials.username) return response.end('deny')
    if (request.url !== '/user') return response.end('allow')
    // The broker sends no password for a direct connection, such as that of a shovel.
    const isValid = (form.get('password') ?? credentials.password) === credentials.password
    return response.end(isValid ? 'allow administrator' : 'deny')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return {
    credentials,
    /** The options that make a broker query this server about users that are not internal. */
    startOptions: {
      plugins: ['rabbitmq_auth_backend_http'],
      config: [
        'auth_backends.1 = internal',
        'auth_backends.2 = http',
        'auth_http.http_method = post',
        ...['user', 'vhost', 'resource', 'topic'].map((check) => `auth_http.${check}_path = ${origin}/${check}`),
      ],
    },
    close: () => void server.close().closeAllConnections(),
  }
}
