import {describe, expect, it} from 'vitest'
import {matchBinding} from '../../../src/model/binding_match.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {FakeBroker} from '../../helpers/fake_broker.ts'
import {management} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run} from '../../helpers/run.ts'

mockNetwork()

describe('an argument that JSON reports as undefined', () => {
  const list = (args: object) => {
    management()
      .get('/api/exchanges/%2F')
      .query(true)
      .reply(200, [{name: 'a', arguments: args}])
    return run('list_exchanges', '--silent', 'name', 'arguments')
  }

  it('counts as null, with a warning', async () => {
    expect(await list({n: 'undefined'})).toEqual({
      exitCode: 0,
      stdout: 'a\t[{"n",undefined}]\n',
      stderr: expect.stringContaining('null is assumed'),
    })
  })

  it('stays text if it is the queue type', async () => {
    const stdout = 'a\t[{"x-queue-type","undefined"}]\n'
    expect(await list({'x-queue-type': 'undefined'})).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('stays text if it is a dead-letter routing key, also beside a null', async () => {
    const {stdout} = await list({n: 'undefined', 'x-dead-letter-routing-key': 'undefined'})
    expect(stdout).toBe('a\t[{"n",undefined},{"x-dead-letter-routing-key","undefined"}]\n')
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
