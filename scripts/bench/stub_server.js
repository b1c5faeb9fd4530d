import {createServer} from 'node:http'
import {parentPort, workerData} from 'node:worker_threads'

/** Sends the same response to every request: the headers of a broker's response, with a longer body. */
const {headers, body} = workerData
const bytes = Buffer.from(body)
const server = createServer((_request, response) => {
  response.writeHead(200, {...headers, 'content-length': bytes.length}).end(bytes)
})
server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port))
