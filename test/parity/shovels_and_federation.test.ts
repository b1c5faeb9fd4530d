import {afterAll, beforeAll, describe, expect, inject, it, onTestFinished} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {waitForBroker} from '../helpers/live/clients.ts'
import {compareOutcomes, compareRows, type ParityCase, pollComparison, stripUsage} from '../helpers/live/compare.ts'
import {emptyVhost} from '../helpers/live/empty_vhost.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, recordDifference, runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const isOld = inject('version') === '3.10.8'
/** `shovel_status` of 4.1.3 omits all shovels. */
const canListShovels = inject('version') !== '4.1.3'

/** delete_shovel of 4.0.5 crashes if the name has non-ASCII characters. */
const vhost = 'lnk "a"/b'
const v = encodeURIComponent(vhost)
const tool = 'rabbitmq-diagnostics'

const separators: Record<string, RegExp> = {
  table: /\t/,
  csv: /,(?=(?:[^"]*"[^"]*")*[^"]*$)|\r/,
  string: /, |[#{}]/,
  erlang: /, ?|[#{}[\]]/,
}

/**
 * From 4.x on rabbitmqctl prints the keys of a map in any order. So the parts of a row are compared as a set. Erlang
 * terms are compared by their lines, whose layout depends on the order.
 */
function membersOf(formatter: string): Partial<ParityCase> {
  const separator = separators[formatter]
  if (isOld || !separator) return {}
  const parts = (text: string) => text.split(separator).sort().join('\t')
  return {
    normalize: (text) =>
      formatter === 'erlang' ? parts(text.replace(/\s+/g, ' ')) : text.split('\n').map(parts).join('\n'),
  }
}

const get = async (path: string) => (await callApi(broker, 'GET', path)).body
const put = async (path: string, body: object) =>
  expect((await callApi(broker, 'PUT', path, body)).status).toBeLessThan(300)

const uri = `amqp:///${v}`
const shovels = {
  'lnk queues': {'src-queue': 'lnk 1', 'dest-queue': 'lnk 2'},
  'lnk ä/restart "x"': {
    'src-exchange': 'amq.topic',
    'src-exchange-key': 'k.#',
    'dest-exchange': 'amq.fanout',
    'dest-exchange-key': 'ä',
  },
}

async function startShovel(name: keyof typeof shovels) {
  const ends = {'src-protocol': 'amqp091', 'src-uri': uri, 'dest-protocol': 'amqp091', 'dest-uri': uri}
  await put(`/parameters/shovel/${v}/${encodeURIComponent(name)}`, {value: {...ends, ...shovels[name]}})
}

const shovelsRun = () =>
  waitForBroker('run the shovels', async () => {
    const all = (await get('/shovels')) as {name: string; state: string}[]
    return Object.keys(shovels).every((name) => all.some((each) => each.name === name && each.state === 'running'))
  })

interface Link {
  id: string
  status: string
  type: string
}
const links = async () => {
  const responseBody = await get('/federation-links')
  return (Array.isArray(responseBody) ? responseBody : []) as Link[]
}

beforeAll(async () => {
  await put(`/vhosts/${v}`, {})
  await put(`/permissions/${v}/guest`, {configure: '.*', write: '.*', read: '.*'})
})
afterAll(async () => {
  await callApi(broker, 'DELETE', `/vhosts/${v}`)
  // The federation links have declared queues there.
  await emptyVhost(broker, '/')
})

/** From 4.x on map keys have no order, so only JSON can be compared. */
const asObjects = (stdout: string) =>
  (JSON.parse(stdout) as object[]).map((row) => JSON.stringify(Object.fromEntries(Object.entries(row).sort()))).sort()

const expectSameObjects = (args: string[]) =>
  pollComparison(async () => {
    const [actual, expected] = await Promise.all([runRmqctl(broker, args), runRabbitmqctl(broker, args)])
    expect(actual.exitCode).toBe(expected.exitCode)
    expect(asObjects(actual.stdout)).toEqual(asObjects(expected.stdout))
    return asObjects(actual.stdout)
  })

describe('side by side: no links', () => {
  compareOutcomes(
    broker,
    ['shovel_status', 'federation_status'].flatMap((command): ParityCase[] =>
      [[], ['-q'], ['-s'], ['--formatter', 'json'], ['--formatter', 'erlang'], ['--formatter', 'csv']].flatMap(
        (extra) => [{args: [command, ...extra]}, ...(extra.length === 0 ? [{tool, args: [command]}] : [])],
      ),
    ),
  )
  compareOutcomes(broker, [
    {args: ['federation_status', '--only-down']},
    {args: ['federation_status', '--only-down', '-n', broker.node, '--dry-run']},
    {args: ['delete_shovel', 'nosuch']},
    {args: ['delete_shovel', '-p', 'nosuch', 'nosuch', '-q']},
    {args: ['delete_shovel', '-p', 'nosuch', 'no "such" ä', '--formatter', 'json']},
    // The usage line of 4.3 has --force.
    {args: ['delete_shovel'], normalize: stripUsage},
    {args: ['delete_shovel', 'a', 'b'], normalize: stripUsage},
    {args: ['restart_shovel', 'nosuch']},
    {args: ['restart_shovel', '-p', 'nosuch', 'nosuch', '--formatter', 'json']},
    {args: ['restart_shovel']},
    {args: ['restart_shovel', 'a', 'b']},
    {args: ['restart_federation_link', 'nosuch']},
    {args: ['restart_federation_link', 'nosuch', '-q', '--formatter', 'json']},
    {args: ['restart_federation_link']},
    {args: ['restart_federation_link', 'a', 'b']},
    {args: ['shovel_status', 'extra']},
    {args: ['federation_status', 'extra', 'arguments']},
  ])
})

describe('side by side: running shovels', () => {
  beforeAll(async () => {
    await startShovel('lnk queues')
    await waitForBroker(
      'run the shovel',
      async () => ((await get('/shovels')) as {state: string}[])[0]?.state === 'running',
    )
  })
  afterAll(async () => {
    for (const name of Object.keys(shovels))
      await callApi(broker, 'DELETE', `/parameters/shovel/${v}/${encodeURIComponent(name)}`)
  })

  if (canListShovels)
    compareRows(
      broker,
      ['table', 'json', 'json_stream', 'csv', 'erlang', 'string'].flatMap((formatter): ParityCase[] => [
        {args: ['shovel_status', '--formatter', formatter], ...membersOf(formatter)},
        {args: ['-q', 'shovel_status', '-s', '--formatter', formatter], ...membersOf(formatter)},
      ]),
    )

  it('shovel_status prints the same two shovels, in any order', async () => {
    await startShovel('lnk ä/restart "x"')
    await shovelsRun()
    const args = ['shovel_status', '--formatter', 'json']
    if (canListShovels) return expect(await expectSameObjects(args)).toHaveLength(2)
    recordDifference('rabbitmqctl 4.1.3 lists no shovels')
    expect(asObjects((await runRabbitmqctl(broker, args)).stdout)).toEqual([])
    expect(asObjects((await runRmqctl(broker, args)).stdout)).toHaveLength(2)
  })

  it('shovel_status and restart_shovel need no permissions from an administrator', async () => {
    await callApi(broker, 'DELETE', `/permissions/${v}/guest`)
    try {
      const {stdout, stderr} = await runRmqctl(broker, ['-s', 'shovel_status'], asRmqctl)
      expect([stdout, stderr]).toEqual([expect.stringContaining('lnk queues'), ''])
      if (canListShovels) expect((await runRabbitmqctl(broker, ['-s', 'shovel_status'])).stdout).toContain('lnk queues')
      expect(await runRmqctl(broker, ['restart_shovel', '-p', vhost, 'lnk queues'])).toMatchObject({exitCode: 0})
    } finally {
      await put(`/permissions/${v}/guest`, {configure: '.*', write: '.*', read: '.*'})
    }
  })

  for (const args of [
    ['restart_shovel', '-p', vhost, 'lnk queues'],
    ['restart_shovel', '-p', vhost, 'lnk queues', '--formatter', 'json'],
    ['restart_shovel', '-q', '-p', vhost, 'lnk ä/restart "x"'],
  ]) {
    it(args.join(' '), async () => {
      const outcomes = []
      for (const run of [runRabbitmqctl, runRmqctl]) {
        await waitForBroker('open the connections of both', async () => (await connections()).length === 4)
        const before = await connections()
        outcomes.push(await run(broker, args))
        await waitForBroker('reopen the connections of the shovel', async () => {
          const now = await connections()
          return now.length === 4 && now.filter((name) => !before.includes(name)).length === 2
        })
        await shovelsRun()
      }
      expect(outcomes[1]).toEqual(outcomes[0])
    })
  }

  for (const args of [
    ['delete_shovel', '-p', vhost, 'lnk queues'],
    ['delete_shovel', '-p', vhost, 'lnk queues', '--formatter', 'json'],
  ]) {
    it(args.join(' '), async () => {
      const outcomes = []
      for (const run of [runRabbitmqctl, runRmqctl]) {
        for (const name of Object.keys(shovels)) await startShovel(name as keyof typeof shovels)
        await shovelsRun()
        outcomes.push(await run(broker, args))
        expect(((await get('/parameters/shovel')) as {name: string}[]).map(({name}) => name)).toEqual(
          Object.keys(shovels).filter((name) => name !== args[3]),
        )
        await waitForBroker('end the shovel', async () => (await connections()).length === 2)
      }
      expect(outcomes[1]).toEqual(outcomes[0])
    })
  }
})

describe.runIf(isVersionAtLeast('4.2.5'))('a protected shovel', () => {
  const name = 'lnk "protected"'
  const owned = {internal_owner: {virtual_host: vhost, kind: 'queue', name: 'lnk owner'}}

  it.each<[string[], object, number]>([
    [['delete_shovel'], {}, 1],
    [['delete_shovel'], owned, 1],
    [['delete_shovel', '--formatter', 'json'], owned, 1],
    [['delete_shovel', '--force'], owned, 0],
    [['clear_parameter', 'shovel'], {}, 0],
  ])('%j with %j leaves %i', async (args, fields, count) => {
    const parameterPath = `/parameters/shovel/${v}/${encodeURIComponent(name)}`
    onTestFinished(async () => void (await callApi(broker, 'DELETE', parameterPath)))
    const ends = {'src-uri': uri, 'src-queue': 'lnk from', 'dest-uri': uri, 'dest-queue': 'lnk to'}
    const outcomes = []
    for (const run of [runRabbitmqctl, runRmqctl]) {
      await put(parameterPath, {value: {...ends, internal: true, ...fields}})
      await expect.poll(() => get(`/shovels/${v}`)).toMatchObject([{state: 'running'}])
      outcomes.push(await run(broker, [...args, '-p', vhost, name]))
      expect(await get('/parameters/shovel')).toHaveLength(count)
    }
    expect(outcomes[1]).toEqual(outcomes[0])
  })
})

describe('delete_shovel', () => {
  it('deletes a shovel whose name looks like a restart request', async () => {
    await startShovel('lnk ä/restart "x"')
    // The broker leaks the connection of a shovel that is deleted while it connects.
    await expect.poll(() => get(`/shovels/${v}`)).toMatchObject([{state: 'running'}])
    expect(await runRmqctl(broker, ['-q', 'delete_shovel', '-p', vhost, 'lnk ä/restart "x"'])).toMatchObject({
      exitCode: 0,
    })
    expect(await get('/parameters/shovel')).toEqual([])
  })
})

/** Each shovel has two direct connections. */
const connections = async () => {
  const all = (await get('/connections?disable_stats=true')) as {name: string; vhost: string}[]
  return all.flatMap((each) => (each.vhost === vhost ? [each.name] : []))
}

describe('side by side: federation links', () => {
  const follow = (which: 'exchanges' | 'queues' | 'all') =>
    put(`/policies/${v}/lnk`, {pattern: '^fed', 'apply-to': which, definition: {'federation-upstream-set': 'all'}})

  /** Waits until only links of these types exist, to each upstream. */
  const waitForLinks = (...types: string[]) =>
    waitForBroker(`link ${types.join(' and ')}`, async () => {
      const now = (await links()).map(({type, status}) => `${type} ${status}`).sort()
      return now.join() === types.flatMap((type) => [`${type} error`, `${type} running`]).join()
    })

  beforeAll(async () => {
    await put(`/parameters/federation-upstream/${v}/lnk-up`, {value: {uri: 'amqp:///%2F'}})
    await put(`/parameters/federation-upstream/${v}/lnk-down`, {
      value: {uri: 'amqp://guest:s3cret@127.0.0.1:1', 'reconnect-delay': 3600},
    })
    await put(`/exchanges/${v}/fed.x`, {type: 'topic'})
    await put(`/queues/${v}/fed%20%C3%A4`, {durable: true})
  })
  afterAll(async () => {
    await callApi(broker, 'DELETE', `/policies/${v}/lnk`)
    for (const upstream of ['lnk-up', 'lnk-down'])
      await callApi(broker, 'DELETE', `/parameters/federation-upstream/${v}/${upstream}`)
  })

  // The column names come from the first row, and rabbitmqctl has no order of rows. So each type is compared alone.
  describe.each([
    ['exchange', 'exchanges'],
    ['queue', 'queues'],
  ] as const)('of one type: %s', (type, which) => {
    beforeAll(async () => {
      await follow(which)
      await waitForLinks(type)
    })
    compareRows(
      broker,
      ['erlang', 'table', 'json', 'json_stream', 'csv', 'string'].flatMap((formatter): ParityCase[] => {
        const argv = ['federation_status', '--formatter', formatter]
        const one = {args: [...argv, '--only-down'], ...membersOf(formatter)}
        // The layout of a map depends on the text before it. From 4.x on the column names can come from any row.
        const isSingle = formatter === 'erlang' || (!isOld && ['table', 'csv'].includes(formatter))
        return isSingle ? [one] : [one, {args: argv, ...membersOf(formatter)}]
      }),
    )
  })

  describe('of both types', () => {
    beforeAll(async () => {
      await follow('all')
      await waitForLinks('exchange', 'queue')
    })
    compareRows(broker, [{tool, args: ['federation_status', '--formatter', 'json']}])

    for (const [options, count] of [
      [[], 4],
      [['--only-down'], 2],
    ] as const) {
      it(`federation_status ${options.join(' ')} prints the same, in any order`, async () => {
        const rows = await expectSameObjects(['federation_status', ...options, '--formatter', 'json'])
        expect(rows.length).toBe(count)
        expect(rows.join()).not.toContain('s3cret')
      })
    }

    it.runIf(isOld)('federation_status prints the same terms', async () => {
      const terms = ({stdout}: {stdout: string}) =>
        stdout
          .split(/\n (?=#)|\[(?=#)|\]\n$|,\n (?=#)/)
          .map((term) => term.replace(/,$/, ''))
          .sort()
      const [actual, expected] = await Promise.all([
        runRmqctl(broker, ['federation_status']),
        runRabbitmqctl(broker, ['federation_status']),
      ])
      expect(terms(actual)).toEqual(terms(expected))
    })

    it('restart_federation_link restarts a link', async () => {
      const outcomes = []
      for (const run of [runRabbitmqctl, runRmqctl]) {
        const link = (await links()).find(({status, type}) => status === 'running' && type === 'exchange')
        const before = await local()
        outcomes.push({...(await run(broker, ['restart_federation_link', `${link?.id}`]))})
        await waitForBroker('restart the link', async () => {
          const all = (await links()).filter(({status}) => status === 'running')
          return all.length === 2 && (await local()).some((name) => !before.includes(name))
        })
      }
      expect(outcomes[1]).toEqual(outcomes[0])
      expect(outcomes[0]).toMatchObject({exitCode: 0})
    })
  })
})

const local = async () =>
  (await links()).flatMap((link) => (link as {local_connection?: string}).local_connection ?? [])

describe('permissions', () => {
  const user = 'lnk_user'
  const env = {RMQCTL_USERNAME: user, RMQCTL_PASSWORD: 's3cret'}
  afterAll(() => callApi(broker, 'DELETE', `/users/${user}`))

  for (const [tags, code] of [
    ['management', 77],
    ['policymaker', 77],
    ['monitoring', 3],
  ] as const) {
    it(`${tags}, in no virtual host: shovel_status and federation_status exit with ${code}`, async () => {
      await put(`/users/${user}`, {password: 's3cret', tags})
      for (const command of ['shovel_status', 'federation_status']) {
        expect((await runRmqctl(broker, [command], {env})).exitCode).toBe(code)
      }
    })
  }
})
