import {beforeEach, describe, expect, it} from 'vitest'
import {avoidFixedRoutes} from '../../../src/client/http/fixed_routes.js'
import {encodeTerm} from '../../../src/lib/erlang/external_term.js'
import {atom, atomPairs, type Term, termMap} from '../../../src/lib/erlang/term.js'
import {matchBinding} from '../../../src/model/binding_match.js'
import {writeDefinitionsFile} from '../../helpers/definitions_file.js'
import {FakeBroker} from '../../helpers/fake_broker.js'
import {management} from '../../helpers/management.js'
import {mockNetwork} from '../../helpers/network.js'
import {run} from '../../helpers/run.js'

mockNetwork()

describe('an argument that JSON reports as undefined', () => {
  const get = () => management().get('/api/exchanges/%2F').query(true)
  const list = () => run('list_exchanges', '--silent', 'name', 'arguments')
  beforeEach(() => {
    get().reply(
      200,
      ['a', 'b'].map((name) => ({name, arguments: {n: 'undefined'}})),
    )
  })

  it('is read again as an Erlang term, in any order', async () => {
    const toExchange = (name: string, n: Term) => atomPairs(Object.entries({name, arguments: termMap({n})}))
    const body = encodeTerm([toExchange('b', atom('undefined')), toExchange('a', 'undefined')])
    get().matchHeader('accept', 'application/bert').reply(200, body, {'content-type': 'application/bert'})
    expect(await list()).toEqual({exitCode: 0, stdout: 'a\t[{"n","undefined"}]\nb\t[{"n",undefined}]\n', stderr: ''})
  })

  it.each([200, 406])('counts as null, with a warning, if a response with status %i is not a term', async (status) => {
    get().reply(status, [])
    expect(await list()).toMatchObject({
      stdout: 'a\t[{"n",undefined}]\nb\t[{"n",undefined}]\n',
      stderr: expect.stringContaining('assumed'),
    })
  })
})

describe('a null argument of a binding', () => {
  const binding = {vhost: '/', source: 'amq.match', destination: 'jobs', routing_key: '', arguments: {tenant: null}}
  const writeFile = () => writeDefinitionsFile(JSON.stringify({bindings: [binding]}))

  it('matches a header of any value', () => {
    expect(matchBinding('headers', binding, {headers: {tenant: 0}})).toBe('certainly')
    expect(matchBinding('headers', binding, {headers: {}})).toBe('never')
  })

  it('is not removed in an override file', async () => {
    const broker = new FakeBroker()
    expect(await run('apply', writeDefinitionsFile('queues: [{name: jobs}]'), '--override', writeFile())).toMatchObject(
      {exitCode: 2},
    )
    expect(broker.writes).toEqual([])
  })

  it('is refused before an import', async () => {
    const broker = new FakeBroker()
    expect(await run('import_definitions', writeFile())).toMatchObject({exitCode: 65})
    expect(broker.writes).toEqual([])
  })
})

it('reads a list in which a table is nested thousands of levels deep', async () => {
  const table = `{"a":"undefined","b":${'['.repeat(3200)}"undefined"${']'.repeat(3200)}}`
  management()
    .get('/api/exchanges/%2F')
    .query(true)
    .reply(200, `[{"name":"e","arguments":${table}}]`, {'content-type': 'application/json'})
  expect(await run('list_exchanges', '--silent', 'name')).toEqual({exitCode: 0, stdout: 'e\n', stderr: ''})
})

it('requests Erlang terms in the virtual host named detailed too', () => {
  const {headers} = avoidFixedRoutes({
    method: 'GET',
    path: '/api/queues/detailed',
    headers: {accept: 'application/bert'},
  })
  expect(headers).toEqual({accept: 'application/bert', 'x-vhost': 'detailed'})
})
