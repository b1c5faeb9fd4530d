import {isDeepStrictEqual} from 'node:util'
import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'
import {compilePcre} from '../../src/lib/erlang/pcre.ts'

import {resolveEffectivePolicy} from '../../src/model/effective_policy.ts'
import type {NamedPolicy} from '../../src/model/policy.ts'
import {callApi} from '../helpers/broker/api.ts'
import {waitForBroker} from '../helpers/live/clients.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {runRabbitmqctl} from '../helpers/live/tools.ts'

const isOld = inject('version') === '3.10.8'

type Row = [name: string, pattern: string, applyTo: string, priority: number, definition: NamedPolicy['definition']]

/** Policies and operator policies that decide in different ways what is in effect on each type of queue. */
const tables: Record<string, {policies: Row[]; operatorPolicies?: Row[]}> = {
  priorities: {
    policies: [
      ['low', '.*', 'all', -1, {'max-length-bytes': 1000}],
      ['high', '^(?!stream)', 'queues', 7, {'max-length-bytes': 2000}],
      ['exchanges', '.*', 'exchanges', 9, {'alternate-exchange': 'x'}],
    ],
  },
  'settings that a type lacks': {
    policies: [
      ['lazy', '.*', 'all', 9, {'queue-mode': 'lazy', 'message-ttl': 60_000}],
      ['located', '.*', 'queues', 8, {'queue-leader-locator': 'balanced', 'delivery-limit': 5}],
      ['old', '.*', 'queues', 7, {'max-age': '1D'}],
      ['balanced', '.*', 'queues', 6, {'queue-leader-locator': 'balanced'}],
      ['in memory', '.*', 'queues', 5, {'max-in-memory-length': 5}],
      ['rest', '.*', 'queues', 4, {'max-length-bytes': 3000}],
    ],
  },
  'settings that classic queues lack': {
    policies: [
      ['limit', '.*', 'queues', 9, {'delivery-limit': 5, 'max-length': 5}],
      ['in memory', '.*', 'queues', 8, {'max-in-memory-length': 5}],
      ['located', '.*', 'queues', 7, {'queue-leader-locator': 'balanced'}],
      ['rest', '.*', 'queues', 4, {'max-length-bytes': 3000}],
    ],
  },
  'operator policies': {
    policies: [['own', '.*', 'queues', 0, {'max-length': 10, 'message-ttl': 10_000, 'dead-letter-exchange': 'x'}]],
    operatorPolicies: [
      ['cap', 'm', 'queues', 0, {'max-length': 5, 'message-ttl': 20_000, expires: 9_000_000}],
      ['bytes', '.*', 'queues', -1, {'max-length-bytes': 4000}],
    ],
  },
  patterns: {
    policies: [
      ['case', '(?i)^CLASSIC', 'queues', 9, {'max-length-bytes': 1}],
      ['bytes', '^quorum.{2}$', 'queues', 8, {'max-length-bytes': 2}],
      ['class', '^[[:alpha:]]+[^\\w]+\\z', 'queues', 7, {'max-length-bytes': 3}],
    ],
  },
  ...(!isOld && {
    types: {
      policies: [
        ['classic', '.*', 'classic_queues', 3, {'max-length-bytes': 1}],
        ['quorum', '.*', 'quorum_queues', 2, {'max-length-bytes': 2}],
        ['stream', '.*', 'streams', 1, {'max-length-bytes': 3}],
      ],
      operatorPolicies: [['quorum', '.*', 'quorum_queues', 0, {'delivery-limit': 7, 'max-length-bytes': 1}]],
    },
  }),
}

const types = ['classic', 'quorum', 'stream']
const nameOf = (type: string) => `${type}ä`

const put = async (path: string, body: object) => {
  const {status, body: responseBody} = await callApi(broker, 'PUT', path, body)
  expect(`${path} ${status} ${status < 300 ? '' : JSON.stringify(responseBody)}`).toMatch(/ 20\d $/)
}

const vhostOf = (table: string) => encodeURIComponent(`effective ${table}`)

beforeAll(async () => {
  for (const [table, {policies, operatorPolicies = []}] of Object.entries(tables)) {
    const v = vhostOf(table)
    await put(`/vhosts/${v}`, {})
    await put(`/permissions/${v}/guest`, {configure: '.*', write: '.*', read: '.*'})
    for (const type of types)
      await put(`/queues/${v}/${encodeURIComponent(nameOf(type))}`, {
        durable: true,
        arguments: {'x-queue-type': type},
      })
    for (const [kind, rows] of Object.entries({policies, 'operator-policies': operatorPolicies}))
      for (const [name, pattern, applyTo, priority, definition] of rows)
        await put(`/${kind}/${v}/${name}`, {pattern, 'apply-to': applyTo, priority, definition})
  }
})
afterAll(async () => {
  for (const table of Object.keys(tables)) await callApi(broker, 'DELETE', `/vhosts/${vhostOf(table)}`)
})

describe('the effective policy is that of the broker', () => {
  for (const table of Object.keys(tables)) {
    it(`with ${table}`, async () => {
      const v = vhostOf(table)
      const {body: policies} = await callApi(broker, 'GET', `/policies/${v}`)
      const {body: operatorPolicies} = await callApi(broker, 'GET', `/operator-policies/${v}`)
      const {rabbitmq_version: version} = (await callApi(broker, 'GET', '/overview')).body
      const computed = types.map((type) => {
        const target = {queue: nameOf(type), type}
        const {policy, operatorPolicy, definition} = resolveEffectivePolicy(target, {
          policies,
          operatorPolicies,
          version,
        })
        return [type, policy?.name ?? null, operatorPolicy?.name ?? null, definition]
      })
      // The API reports the policies of quorum queues and streams after some seconds.
      let actual: unknown
      await waitForBroker('agree with the broker', async () => {
        const {body: queues} = await callApi(broker, 'GET', `/queues/${v}`)
        actual = types.map((type) => {
          const queue = queues.find(({name}: {name: string}) => name === nameOf(type))
          const {policy = null, operator_policy: operator = null, effective_policy_definition: definition} = queue
          return [type, policy || null, operator || null, Array.isArray(definition) ? {} : (definition ?? {})]
        })
        return isDeepStrictEqual(actual, computed)
      }).catch(() => {})
      expect(computed).toEqual(actual)
    })
  }
})

const patterns = [
  ...[
    '^a',
    '(?i)^ORD',
    '^(?!amq\\.).*',
    'a$',
    '\\Aa.c\\z',
    '[[:alpha:]]+\\d',
    '^[]a]',
    '^[^]a]',
    '\\Qa.b\\E$',
    '^\\S+$',
  ],
  ...["(?'x'ab)", '(?P<x>ab)c', 'a(?#no)b', '\\x61', 'a\\ b', '[\\s\\h.]', 'a{', 'a{2,}b', '(?<!a)b', '[a-c-z]', '[[]'],
  ...['[\\w.-]+@', '\\ba\\b', '\\_', '(?s)a.b', '', '(a|b){2}', '^\\w', '^\\W', '^\\b', '^[[:upper:]]'],
]
const names = [
  ...['a', 'ab', 'abc', 'orders', 'ORDERS', 'ä', 'amq.x', 'a.b', 'aXb', ']a', 'aa', 'aab', 'a b', 'a-b', 'B1', 'a{'],
  ...['[', '', 'b', 'me@x', 'z-', 'a_b'],
]

it("patterns match the same names as in the broker's Erlang runtime", async () => {
  const binary = (text: string) => `<<${[...Buffer.from(text)].join()}>>`
  const lists = [patterns, names].map((texts) => `[${texts.map(binary).join()}]`)
  const {stdout} = await runRabbitmqctl(broker, [
    'eval',
    `[[case re:run(N, P, [{capture, none}]) of match -> 1; _ -> 0 end || N <- ${lists[1]}] || P <- ${lists[0]}].`,
  ])
  const rows = (stdout.match(/[\d,\s<>"\\]+(?=\])/g) ?? []).map((row) => row.replaceAll(/\D/g, ''))
  const bytes = (text: string) => Buffer.from(text).toString('latin1')
  const release = await runRabbitmqctl(broker, ['eval', 'list_to_integer(erlang:system_info(otp_release)).'])
  const letters = Number(release.stdout) <= 27 ? 'latin1' : 'ascii'
  const computed = patterns.map((pattern) =>
    names.map((name) => Number(compilePcre(bytes(pattern), letters).test(bytes(name)))).join(''),
  )
  expect(computed).toEqual(rows)
})
