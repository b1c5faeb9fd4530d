import {afterAll, beforeAll, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const vhost = 'idempotence'
const user = 'idempotence-app'
const outsider = 'idempotence-outsider'

const rmqctl = (line: string) => runRmqctl(broker, line.split(' '), asRmqctl)

async function expectSuccess(line: string): Promise<string> {
  const {exitCode, stdout} = await rmqctl(line)
  expect(exitCode, line).toBe(0)
  return stdout
}

beforeAll(async () => {
  await createVhost(broker, vhost)
  await expectSuccess(`declare_queue -p ${vhost} bound`)
  await sendRequest(broker, 'PUT', `/users/${outsider}`, {password: 's3cret', tags: 'policymaker,monitoring'})
})

afterAll(async () => {
  await callApi(broker, 'DELETE', `/vhosts/${vhost}`)
  for (const name of [user, outsider]) await callApi(broker, 'DELETE', `/users/${name}`)
})

const uri = `amqp:///${vhost}`
const shovel = JSON.stringify({'src-uri': uri, 'src-queue': 'from', 'dest-uri': uri, 'dest-queue': 'to'})

const vhostObjects = [
  ['delete_queue jobs', 'declare_queue jobs'],
  ['delete_exchange events', 'declare_exchange events'],
  ['delete_binding amq.fanout bound', 'declare_binding amq.fanout bound'],
  ['clear_policy limit', 'set_policy limit ^none$ {"max-length":1}'],
  ['clear_operator_policy limit', 'set_operator_policy limit ^none$ {"max-length":1}'],
  ['clear_parameter federation-upstream eu', `set_parameter federation-upstream eu {"uri":"${uri}"}`],
  ['clear_vhost_limits', 'set_vhost_limits {"max-queues":100}'],
  ['delete_shovel archive', `set_parameter shovel archive ${shovel}`],
  ['streams delete_super_stream invoices', 'streams add_super_stream invoices --partitions 1'],
] as const

it.each(vhostObjects)('%s --if-exists deletes once, and skips only what does not exist', async (remove, create) => {
  const line = `${remove} -p ${vhost} --if-exists`
  await expectSuccess(`${create} -p ${vhost}`)
  expect(await rmqctl(`${line} --username ${outsider} --password s3cret`)).toMatchObject({exitCode: 77})
  expect(await expectSuccess(line)).not.toContain('Skipped')
  expect(await expectSuccess(line)).toContain('\nSkipped: it does not exist.\n')
  expect((await rmqctl(`${remove} -p ${vhost}`)).exitCode).not.toBe(0)
  expect(await expectSuccess(`${remove} -p nowhere --if-exists`)).toContain("virtual host 'nowhere' does not exist")
})

it.each([
  [`delete_user ${user}`, `add_user ${user} s3cret`],
  [`delete_vhost ${vhost}-2`, `add_vhost ${vhost}-2`],
  [`clear_global_parameter ${vhost}`, `set_global_parameter ${vhost} 1`],
])('%s --if-exists deletes once, and does not mistake a wrong URL for a missing object', async (remove, create) => {
  await expectSuccess(create)
  expect((await rmqctl(`${remove} --if-exists --url ${broker.url}/wrong`)).exitCode).not.toBe(0)
  expect(await expectSuccess(`${remove} --if-exists`)).not.toContain('Skipped')
  const json = await expectSuccess(`${remove} --if-exists --formatter json`)
  expect(JSON.parse(json)).toEqual({result: 'ok', skipped: 'it does not exist'})
})

it.each([
  'clear_password nobody',
  'clear_user_limits nobody all',
  ...[vhost, 'nowhere'].flatMap((name) => [
    `clear_permissions -p ${name} nobody`,
    `clear_topic_permissions -p ${name} nobody`,
    `purge_queue -p ${name} missing`,
    `delete_binding -p ${name} missing missing`,
    ...(isVersionAtLeast('3.13') ? [`queues delete_member -p ${name} missing rabbit@other`] : []),
  ]),
  'config remove missing',
])('%s --if-exists succeeds', async (line) => {
  expect(await rmqctl(`-q ${line} --if-exists`)).toMatchObject({exitCode: 0, stdout: '', stderr: ''})
})

it('add_user --if-not-exists keeps the password and the tags of an existing user', async () => {
  expect(await expectSuccess(`add_user ${user} s3cret --if-not-exists`)).not.toContain('Skipped')
  await expectSuccess(`set_user_tags ${user} management`)
  const before = await sendRequest(broker, 'GET', `/users/${user}`)
  expect(await expectSuccess(`add_user ${user} hunter2 --if-not-exists`)).toContain('its password was not changed')
  expect(await sendRequest(broker, 'GET', `/users/${user}`)).toEqual(before)
})

it('a dry run changes nothing, and reports it only under the name rmqctl', async () => {
  const args = ['delete_user', outsider, '--dry-run']
  const outcome = {exitCode: 0, stdout: `Deleting user "${outsider}" ...\n`}
  expect(await runRmqctl(broker, args, asRmqctl)).toMatchObject({...outcome, stderr: 'Dry run: nothing was changed.\n'})
  expect(await runRmqctl(broker, args)).toMatchObject({...outcome, stderr: ''})
  expect(await sendRequest(broker, 'GET', `/users/${outsider}`)).toMatchObject({name: outsider})
})
