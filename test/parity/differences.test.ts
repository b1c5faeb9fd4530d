/** Each difference that all commands or all formatters share is compared once, here. */

import {afterAll, beforeAll, describe, inject} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {compareOutcomes, compareRows, csvListDifference} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'

const isOld = inject('version') === '3.10.8'

const vhost = 'dif v/ä'
const user = 'dif_user'
const segment = encodeURIComponent(vhost)
const inVhost = ['-p', vhost]

beforeAll(async () => {
  await callApi(broker, 'PUT', `/vhosts/${segment}`, {tags: 'one,two'})
  await callApi(broker, 'PUT', `/users/${user}`, {password: 's3cret', tags: 'monitoring'})
  await callApi(broker, 'PUT', `/vhost-limits/${segment}/max-queues`, {value: 100})
})
afterAll(async () => {
  await callApi(broker, 'DELETE', `/vhosts/${segment}`)
  await callApi(broker, 'DELETE', `/users/${user}`)
})

describe('side by side: known differences of every formatter', () => {
  compareOutcomes(broker, [
    {
      args: ['change_password', 'dif_nobody', 's3cret', '--formatter', 'json'],
      differs: {reason: 'rmqctl exit codes do not depend on the formatter', exitCode: 67},
    },
    {
      args: ['list_vhost_limits', ...inVhost, '--formatter', 'csv'],
      differs: {
        reason: 'rabbitmqctl crashes',
        exitCode: 0,
        stdout: '"{""max-queues"":100}"\n',
        stderr: /^$/,
      },
    },
  ])
  compareRows(broker, [
    {
      args: ['list_vhosts', 'name', 'tags', '--formatter', 'csv'],
      differs: csvListDifference,
    },
  ])
})

describe('side by side: known differences of every command', () => {
  compareOutcomes(broker, [
    {
      args: ['set_policy', ...inVhost, 'p', '^x', '[1]'],
      differs: {reason: 'rabbitmqctl prints a crash report', stderr: /must be a JSON object/},
    },
    ...(isOld
      ? []
      : [
          {
            args: ['set_policy', ...inVhost, 'p', '^x', '{"max-length":"ä"}'],
            differs: {
              reason: 'the 4.x API returns 500 if the error contains non-ASCII text',
              stderr: /returned 500/,
            },
          },
        ]),
    {
      args: ['enable_feature_flag', 'all', '--opt-in'],
      differs: {
        reason: 'options and usage lines follow newer versions',
        on: ['3.10.8', '3.12.13', '3.13.7'],
        stdout: 'Enabling all feature flags ...\n',
        stderr: /is not allowed when enabling all feature flags/,
      },
    },
  ])
})
