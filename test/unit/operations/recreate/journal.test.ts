import {it} from 'vitest'

import {ReplacementRun} from '../../../../src/operations/recreate/run.js'
import {brokerHeaders, expectToolError, useConnections} from '../../../helpers/connections.js'

const {servers, open} = useConnections()

it('notes of a run are written again after a failure', async () => {
  let mayWrite = true
  let name = ''
  const port = await servers.http(({method, url = ''}, response) => {
    const [, parameter] = /global-parameters\/(.+)$/.exec(url) ?? []
    if (method === 'GET' && url.includes('/queues/')) return response.writeHead(200, brokerHeaders).end('{"items":[]}')
    if (method === 'GET' && !url.includes('global')) return response.writeHead(200, brokerHeaders).end('[]')
    if (method === 'GET')
      return response.writeHead(200, brokerHeaders).end(JSON.stringify(name ? [{name, value: {}}] : []))
    if (method === 'PUT' && parameter) name = parameter
    return response.writeHead(mayWrite || !parameter ? 204 : 400, brokerHeaders).end(mayWrite ? '' : '{"error":"x"}')
  })
  const notes = {vhost: '/', items: [], shovels: [], keptOut: []}
  const job = await ReplacementRun.start(open(`http://127.0.0.1:${port}`), notes)
  await job.execute(async () => {
    mayWrite = false
    await expectToolError(job.saveJournal())
    mayWrite = true
    await job.saveJournal()
  })
})
