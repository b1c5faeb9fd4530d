import {expect, it} from 'vitest'
import {HttpClient} from '../../../src/client/http/client.ts'
import {measureChurn} from '../../../src/operations/snapshot/churn.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {management, origin} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {createSettings} from '../../helpers/settings.ts'

mockNetwork()

const steady = (rate: number) => Array<number>(13).fill(rate)

it.each([
  ['60 connections per second', steady(60), [9000, 9120], 60, 2000],
  ['50 per second', steady(50), [], undefined, 0],
  ['a burst', [0, 0, 900, 900, ...steady(1).slice(4)], [], undefined, 0],
  ['publishes over HTTP', steady(200), [10], undefined, 0],
  ['publishes over HTTP beside a few logins', steady(200), [9000, 9060], undefined, 2000],
  ['publishes over HTTP beside many logins', steady(200), [9000, 9140], 70, 2000],
])('measures the churn of %s', async (_, rates, logins, expected, waitedMs) => {
  const sleeps = useFakeClock()
  const samples = [...rates, 0].map((_, index) => ({
    sample: rates.slice(index).reduce((sum, rate) => sum + 5 * rate, 0),
  }))
  const nodes = [
    {name: 'one', running: true, connection_created_details: {samples}},
    {name: 'two', running: false},
  ]
  management().get('/api/nodes').query(true).reply(200, nodes)
  for (const [index, count] of logins.entries())
    management()
      .get('/api/auth/attempts/one')
      .reply(200, [
        {protocol: 'http', auth_attempts_succeeded: 20_000 + 400 * index},
        {protocol: 'amqp091', auth_attempts_succeeded: count},
      ])
  expect(await measureChurn(HttpClient.connect(createSettings(origin)))).toEqual(
    expected && {rate: expected, node: 'one'},
  )
  expect(sleeps.reduce((sum, ms) => sum + ms, 0)).toBe(waitedMs)
})
