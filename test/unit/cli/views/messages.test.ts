import {expect, it} from 'vitest'
import {formatMessage, toMessageRow} from '../../../../src/cli/views/messages.ts'
import type {ReceivedMessage} from '../../../../src/client/api/messages/index.ts'

const death = {count: 3, exchange: '', queue: 'jobs', reason: 'expired', 'routing-keys': ['jobs'], time: 1_700_000_000}
const repeat = (position: string, queue = 'jobs') => ({
  [`x-${position}-death-exchange`]: '',
  [`x-${position}-death-queue`]: queue,
  [`x-${position}-death-reason`]: 'expired',
})
const withHeaders = (headers: object) =>
  ({exchange: 'dlx', routing_key: 'k', payload: 'hi', payload_bytes: 2, properties: {headers}}) as ReceivedMessage

it('describes x-death, without the headers that repeat it, and keeps them in a row', () => {
  const message = withHeaders({
    'x-death': [{...death, 'original-expiration': '5'}],
    ...repeat('first'),
    ...repeat('last'),
    id: 7,
  })
  expect(formatMessage(message).split('\n').slice(2, -3)).toEqual([
    'dead-lettered  from jobs (expired)',
    '               3 times, first at 2023-11-14 22:13:20 UTC',
    '               exchange (default), routing key jobs',
    '               original-expiration "5"',
    'header id      7',
  ])
  expect(JSON.stringify(toMessageRow(message))).toMatch(/x-death.*1700000000.*x-last-death-queue/)
})

it('shows the headers that differ from x-death', () => {
  expect(formatMessage(withHeaders({'x-death': [death], ...repeat('first', 'other')}))).toMatch(
    /x-first-death-queue +other/,
  )
})

it.each([[7], [[]], [[null]], [[{...death, time: 1e20}]], [[{...death, queue: {}}]]])(
  'shows a forged x-death as JSON: %j',
  (value) => {
    expect(formatMessage(withHeaders({'x-death': value}))).toContain(`header x-death  ${JSON.stringify(value)}`)
  },
)

it('escapes the names in x-death', () => {
  expect(formatMessage(withHeaders({'x-death': [{...death, queue: 'a\nb'}]}))).toContain('from a\\u{a}b')
})
