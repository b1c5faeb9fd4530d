import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {closeAllConnections, openClients, openDirectConnections, openStreamConnection} from '../helpers/live/clients.ts'
import {
  canPrintListsAsCsv,
  compareOutcomes,
  compareRows,
  compareRowsOn,
  omitListColumns,
} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {recordDifference, runRabbitmqctl, runRmqctl, toSortedRows} from '../helpers/live/tools.ts'

const isOld = inject('version').startsWith('3.')

const formatters = ['table', 'json', 'json_stream', 'csv', 'erlang', 'string']

/** All columns that the API has, except those that change. `client_properties` is compared for clients that sort them. */
const connectionColumns = [
  'name port host peer_port peer_host ssl ssl_protocol ssl_key_exchange ssl_cipher ssl_hash peer_cert_subject',
  'peer_cert_issuer peer_cert_validity state channels protocol auth_mechanism user vhost timeout frame_max channel_max',
  'send_pend connected_at',
].flatMap((line) => line.split(' '))

const channelColumns = [
  'name number user vhost transactional confirm consumer_count messages_unacknowledged messages_uncommitted',
  'acks_uncommitted messages_unconfirmed prefetch_count',
].flatMap((line) => line.split(' '))

describe('side by side: no connections', () => {
  beforeAll(() => closeAllConnections(broker))

  compareRows(
    broker,
    formatters.flatMap((formatter) =>
      ['list_connections', 'list_channels'].map((command) => ({args: [command, '--formatter', formatter]})),
    ),
  )
})

describe('side by side: connections and channels', () => {
  let clients: Awaited<ReturnType<typeof openClients>>
  beforeAll(async () => {
    clients = await openClients(broker)
  })
  afterAll(() => clients?.close())

  for (const formatter of formatters) {
    for (const args of [
      ...(canPrintListsAsCsv || formatter !== 'csv' ? [['list_connections']] : []),
      ['list_connections', ...omitListColumns(formatter, connectionColumns)],
      ['list_connections', 'state,user', ...omitListColumns(formatter, ['peer_host'])],
      ['list_channels', ...channelColumns],
      ['list_channels', 'number,', 'name', ...(isOld ? ['global_prefetch_count'] : [])],
    ]) {
      it(`prints ${args.join(' ')} as ${formatter}`, async () => {
        const {stdout} = await compareRowsOn(broker, {args: [...args, '--formatter', formatter]})
        expect(stdout).not.toBe('')
      })
    }

    it.runIf(canPrintListsAsCsv || formatter !== 'csv')(
      `prints client_properties whose types JSON can distinguish as ${formatter}`,
      async () => {
        const args = ['list_connections', 'user', 'client_properties', '--formatter', formatter]
        const sorting = (text: string) =>
          toSortedRows(text, formatter)
            .filter((row) => row.includes('guest') && !row.includes('amqplib'))
            .join('\n')
        const {stdout} = await compareRowsOn(broker, {args, normalize: sorting})
        expect(sorting(stdout).match(/guest/g)?.length).toBe(2)
      },
    )
  }

  compareRows(
    broker,
    ['-q', '-s', '-qs', '--no-table-headers', '--pad-to-header'].flatMap((option) => [
      {args: ['list_connections', option, 'user', 'ssl', 'channels']},
      {args: [option, 'list_channels', 'name', 'confirm', 'user']},
    ]),
  )

  it('list_channels prints the same default columns, except for the numbers in pids', async () => {
    const steady = (text: string) => text.replace(/(\.\d+){3}>/g, '>')
    await compareRowsOn(broker, {args: ['list_channels'], normalize: steady})
  })

  it('list_channels prints the same JSON, except for pids', () =>
    compareRowsOn(broker, {
      args: ['list_channels', '--formatter', 'json'],
      normalize: (text) => text.replace(/(?<="pid":)"[^"]+"/g, '""'),
    }))

  for (const [command, column] of [
    ['list_connections', 'pid'],
    ['list_channels', 'connection'],
  ] as const) {
    it(`${command}: the column ${column} has the name of the connection instead of its pid`, async () => {
      const steady = (text: string) => text.replace(/\t(<[^>]+>|[^\s]+->[^\s]+)$/gm, '\t')
      await compareRowsOn(broker, {args: [command, 'name', column], normalize: steady})
      const {stdout} = await runRmqctl(broker, ['-s', command, column])
      expect(stdout).toMatch(/^(\S+->\S+\n)+$/)
    })
  }

  it('sorts the rows by names and numbers', async () => {
    const {stdout} = await runRmqctl(broker, ['-s', 'list_channels', 'name', 'number'])
    const secondItems =
      stdout
        .split('\n')
        .filter((row) => row.includes(' (10)'))[0]
        ?.split(' (')[0] ?? ''
    const numbers = stdout
      .split('\n')
      .flatMap((row) => (row.startsWith(secondItems) ? [Number(row.split('\t')[1])] : []))
    expect(numbers).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])
  })

  it('prints numbers of bytes and packets in every row', async () => {
    const columns = ['recv_oct', 'recv_cnt', 'send_oct', 'send_cnt']
    const {stdout} = await runRmqctl(broker, ['-s', 'list_connections', ...columns])
    expect(stdout).toMatch(/^(\d+\t\d+\t\d+\t\d+\n)+$/)
  })

  it('sorts client_properties by name', async () => {
    recordDifference('the API sorts the client properties')
    const args = ['-s', 'list_connections', 'client_properties']
    const [expected, actual] = await Promise.all([runRabbitmqctl(broker, args), runRmqctl(broker, args)])
    expect(expected.stdout).toMatch(/^\[\{"product","amqplib"\}.*\{"capabilities",/m)
    expect(actual.stdout).toMatch(/^\[\{"capabilities",.*\{"product","amqplib"\}/m)
  })

  it('shows a user with limited permissions only their own connections', async () => {
    const env = {RMQCTL_USERNAME: clients.user, RMQCTL_PASSWORD: 's3cret'}
    for (const [command, count] of [
      ['list_connections', 1],
      ['list_channels', 10],
    ] as const) {
      const {stdout} = await runRmqctl(broker, ['-s', command, 'user'], {env})
      expect(stdout).toBe(`${clients.user}\n`.repeat(count))
    }
  })

  it('lists neither stream connections nor direct connections, but lists their channels', async () => {
    const stream = await openStreamConnection(broker)
    const closeDirect = await openDirectConnections(broker)
    try {
      await compareRowsOn(broker, {args: ['list_connections', 'name', 'protocol', 'user']})
      await compareRowsOn(broker, {args: ['list_channels', 'name', 'user', 'vhost', 'number']})
    } finally {
      stream.destroy()
      await closeDirect()
    }
  })

  compareOutcomes(
    broker,
    [
      ['list_connections', 'nosuch'],
      ['list_connections', 'name,zzz', 'user'],
      ['list_channels', 'peer_host'],
    ].map((args) => ({args})),
  )
})
