import {describe, expect, it} from 'vitest'

import {management, mockWhoami} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const queue = (name: string, messages?: number) => ({name, vhost: 'any', type: 'classic', messages})

const queues = (vhost: string, items: object[]) =>
  management()
    .get(`/api/queues/${encodeURIComponent(vhost)}`)
    .query(true)
    .reply(200, items)

function allQueues(queuesByVhost: Record<string, object[]>) {
  const entries = Object.entries(queuesByVhost)
  mockWhoami(['administrator'])
  management()
    .get('/api/vhosts')
    .query(true)
    .reply(
      200,
      entries.map(([name]) => ({name})),
    )
  management()
    .get('/api/queues')
    .query(true)
    .reply(
      200,
      entries.flatMap(([vhost, items]) => items.map((item) => ({...item, vhost}))),
    )
}

const list = async (...argv: string[]) => {
  const {exitCode, stdout, stderr} = await run('list_queues', '-s', ...argv)
  expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
  return stdout.trimEnd().split('\n')
}

describe('a list', () => {
  const items = [queue('a', 9), queue('b', 10), queue('c', 10), queue('d', 0)]

  for (const [argv, names] of [
    [
      ['--sort', 'messages'],
      ['d', 'a', 'b', 'c'],
    ],
    [
      ['--sort', 'messages', '--reverse'],
      ['b', 'c', 'a', 'd'],
    ],
    [['--sort', 'messages', '--reverse', '--limit', '1'], ['b']],
    [['--reverse'], ['d', 'c', 'b', 'a']],
    [
      ['--limit', '2'],
      ['a', 'b'],
    ],
    [
      ['--sort', 'name', '--reverse', '--limit', '9'],
      ['d', 'c', 'b', 'a'],
    ],
  ] as const) {
    it(`is sorted and limited by ${argv.join(' ')}`, async () => {
      queues('/', items)
      expect(await list(...argv, 'name')).toEqual(names)
    })
  }

  it('is collected from all virtual hosts', async () => {
    allQueues({orders: [queue('a', 5), queue('b', 0)], '/': [queue('a', 1)]})
    expect(await list('--all-vhosts')).toEqual(['/\ta\t1', 'orders\ta\t5', 'orders\tb\t0'])
  })

  it('is sorted over all virtual hosts', async () => {
    allQueues({orders: [queue('a', 5), queue('b', 0)], '/': [queue('a', 1)]})
    const argv = ['--all-vhosts', '--sort', 'messages', '--reverse', '--limit', '2', 'vhost', 'messages']
    expect(await list(...argv)).toEqual(['orders\t5', '/\t1'])
  })

  for (const [argv, names] of [
    [
      ['--match', '^[ab]$'],
      ['a', 'b'],
    ],
    [['--match', 'B'], []],
    [
      ['--where', 'messages=10'],
      ['b', 'c'],
    ],
    [
      ['--where', 'messages>0', '--where', 'name!=b'],
      ['a', 'c'],
    ],
    [['--match', '[^a]', '--where', 'messages>0', '--sort', 'name', '--reverse', '--limit', '1'], ['c']],
  ] as const) {
    it(`has only what ${argv.join(' ')} selects, also by columns that are not printed`, async () => {
      queues('/', items)
      expect((await list(...argv, 'name')).filter(Boolean)).toEqual(names)
    })
  }

  it('of all virtual hosts can be selected by the virtual host too', async () => {
    allQueues({orders: [queue('a', 5), queue('b', 0)], '/': [queue('a', 1)]})
    expect(await list('--all-vhosts', '--match', 'a', '--where', 'vhost=orders')).toEqual(['orders\ta\t5'])
  })

  it('has another name column in some commands', async () => {
    management()
      .get('/api/users')
      .query(true)
      .reply(
        200,
        ['app', 'guest'].map((name) => ({name, tags: []})),
      )
    expect((await run('list_users', '-s', '--match', '^a')).stdout).toBe('app\t[]\n')
  })

  it('without names refuses --match', async () => {
    const {exitCode, stderr} = await run('list_consumers', '--match', 'x')
    expect(exitCode).toBe(64)
    expect(stderr).toContain("--match needs a list with names: use --where, such as --where 'queue_name~x'")
  })

  for (const [argv, reason] of [
    [['--match', 'a', '--match=b'], '--match can be specified only once'],
    [['--where', 'messages==0'], 'has an extra equals sign'],
    [['--match', ''], "--match '' matches every name"],
    [['--where', 'consumer=0'], 'Did you mean consumers?'],
    [['--sort', 'size'], 'Info key(s) size are not supported'],
    [['--sort', 'name,type'], '--sort accepts one column'],
    [['--sort'], '--sort needs a value'],
    [['--all-vhosts', '-p', 'orders'], '--vhost and --all-vhosts are mutually exclusive'],
    [['--limit', '-1'], 'invalid value for --limit: -1 (expected an integer greater than or equal to 0)'],
  ] as const) {
    it(`refuses ${argv.join(' ')}`, async () => {
      const {exitCode, stderr} = await run('list_queues', ...argv)
      expect(exitCode).toBe(64)
      expect(stderr).toContain(reason)
    })
  }
})
