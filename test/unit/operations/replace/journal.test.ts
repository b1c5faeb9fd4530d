import {expect, it} from 'vitest'

import {checksumOf, findVerified} from '../../../../src/operations/replace/journal.ts'
import {ReplacementRun} from '../../../../src/operations/replace/run.ts'
import {brokerHeaders, expectToolError, useConnections} from '../../../helpers/connections.ts'

const {servers, open} = useConnections()

it('the journal is written again after a failure', async () => {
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
  const journal = {vhost: '/', items: [], blockedUsers: []}
  const run = await ReplacementRun.start(open(`http://127.0.0.1:${port}`), journal)
  await run.execute(async () => {
    mayWrite = false
    await expectToolError(run.saveJournal())
    mayWrite = true
    await run.saveJournal()
  })
})

it('a journal that an active run has rewritten since it was read is not mistaken for a forged one', async () => {
  const name = 'rmqctl-replacing-x'
  const listed = {name, journal: {vhost: '/', items: [], blockedUsers: [{user: 'app'}]}}
  const latest = {name, journal: {...listed.journal, blockedUsers: [{user: 'app', limit: 7}]}}
  const port = await servers.http(({url = ''}, response) => {
    const body = url.includes('global') ? [{name, value: latest.journal}] : {name, tags: [checksumOf(latest)]}
    return response.writeHead(200, brokerHeaders).end(JSON.stringify(body))
  })
  expect(await findVerified(open(`http://127.0.0.1:${port}`), listed)).toEqual(latest)
})
