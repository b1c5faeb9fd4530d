/** A child process that sends the same response to every request. It receives the response, and replies with its port. */
import {once} from 'node:events'
import {createServer} from 'node:http'
import type {AddressInfo} from 'node:net'

const [{headers, body}] = await once(process, 'message')
const bytes = Buffer.from(body)
const server = createServer((_request, response) => {
  response.writeHead(200, {...headers, 'content-length': bytes.length}).end(bytes)
})
server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port))
process.on('disconnect', () => process.exit())
