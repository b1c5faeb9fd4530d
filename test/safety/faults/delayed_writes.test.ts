// @versions 4.2.5

import {beforeAll, describe, expect, inject, it} from 'vitest'
import {type Case, cases} from '../../compatibility/cases.ts'
import {type Fixture, startFixture} from '../../compatibility/fixture.ts'
import {type Command, listApiCommands, prepareCase, useScratchVhost} from '../../compatibility/prepare.ts'
import {meetsMinVersion} from '../../helpers/broker/versions.ts'
import {InterceptingProxy, passThrough, respondWith} from '../../helpers/intercepting_proxy.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

const state = {name: 'healthy', version: inject('version')}
const commands = (await listApiCommands()).filter(
  ({id, writes}) => writes && !id.startsWith('migrate:') && id !== 'batch',
)

/** The commands and cases that need not read again before a delayed write, by reason. All others must. */
const unchecked = Object.values({
  'The command line asks for this write whatever the state is.': [
    'api',
    'clear_global_parameter',
    'clear_operator_policy',
    'clear_parameter',
    'clear_permissions',
    'clear_policy',
    'clear_topic_permissions',
    'clear_user_limits',
    'clear_vhost_limits',
    'close_all_user_connections',
    'close_connection',
    'delete_binding',
    'delete_exchange',
    'delete_shovel',
    'delete_user',
    'delete_vhost',
    'diagnostics:reset_node_auth_attempt_metrics',
    'disable_vhost_deletion_protection',
    'enable_feature_flag',
    'enable_vhost_deletion_protection',
    'import_definitions',
    'publish_message',
    'purge_queue',
    'queues:add_member',
    'queues:delete_member',
    'queues:rebalance',
    'reset_stats_db',
    'restart_shovel',
    'set_cluster_name',
    'set_global_parameter',
    'set_operator_policy',
    'set_parameter',
    'set_permissions',
    'set_policy',
    'set_topic_permissions',
    'set_user_limits',
    'set_vhost_limits',
    'upgrade:post_upgrade',
  ],
  'The broker refuses to replace a queue, an exchange or a binding.': [
    'apply {file} (queues)',
    'declare_binding',
    'declare_exchange',
    'declare_queue',
    'streams:add_super_stream',
    'trace_tail --exchange amq.topic --timeout 1',
  ],
  'The objects are those that existed when the command began.': [
    'close_all_connections',
    'set_permissions_globally',
    'streams:delete_super_stream',
  ],
  'Each peek counts as a delivery. Other messages than the expected ones are saved after their removal.': [
    'get_messages source --count 10 --raw',
    'get_messages source --count 4 --remove',
  ],
}).flat()

let fixture: Fixture
beforeAll(async () => {
  fixture = await startFixture(state)
  return () => fixture.stop()
})

/** Rejects the first attempt of each write. @returns whether a read came between a rejection and the retry */
async function runWithRejections(command: Command, testCase: Case) {
  const {broker, env} = fixture
  const context = {broker, vhost: await useScratchVhost(broker), state, lastNode: broker.node}
  const {argv} = await prepareCase(fixture, command, testCase, context)
  const readsAtRejection = new Map<string, number>()
  let readCount = 0
  let hasReadAgain = false
  const proxy = new InterceptingProxy(broker.url)
  const url = await proxy.http((request, response) => {
    const line = `${request.method} ${request.url}`
    const earlierCount = readsAtRejection.get(line)
    if (request.method === 'GET') readCount++
    else if (earlierCount === undefined) {
      readsAtRejection.set(line, readCount)
      return respondWith(429)(request, response, proxy)
    } else {
      hasReadAgain ||= readCount > earlierCount
      readsAtRejection.delete(line)
    }
    return passThrough(request, response, proxy)
  })
  const result = await runRmqctl({...broker, url}, argv, {...asRmqctl, env}).finally(proxy.close)
  const {exitCode = 0} = testCase
  expect(result.exitCode, result.stderr).toBe(typeof exitCode === 'number' ? exitCode : exitCode(context))
  return readsAtRejection.size === 0 ? undefined : hasReadAgain
}

const isApplicable = ({since, before, when}: Case) =>
  (!since || meetsMinVersion(since, state.version)) &&
  !(before && meetsMinVersion(before, state.version)) &&
  (when?.(state) ?? true)

describe('a command succeeds if its writes are rejected once, and repeats the checks that they depend on', () => {
  for (const command of commands)
    for (const testCase of [cases[command.id] ?? {}].flat().filter(isApplicable)) {
      const title = [command.id, testCase.args, testCase.file && `(${Object.keys(testCase.file)})`]
        .filter(Boolean)
        .join(' ')
      it(title, async () => {
        const isChecked = !unchecked.includes(command.id) && !unchecked.includes(title)
        // `undefined` if the case needs no write.
        expect([isChecked, undefined]).toContain(await runWithRejections(command, testCase))
      })
    }
})
