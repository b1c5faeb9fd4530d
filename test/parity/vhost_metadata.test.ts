import {mkdtempSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterEach, describe, expect, it, onTestFinished} from 'vitest'
import {callApi} from '../helpers/broker/api.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, createToolLink, runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)

async function removeAll() {
  for (const path of ['/vhosts/tagged', '/users/tagged']) await callApi(broker, 'DELETE', path)
}
afterEach(removeAll)

/** rabbitmqctl 3.10.8 stores `--tags` as one string, and has no `update_vhost_metadata`. */
const withTagsOption = isVersionAtLeast('3.13') ? ['add_vhost', 'update_vhost_metadata'] : []

it.each([
  ['set_vhost_tags', ['b', 'a', 'a', 'B']],
  ['set_user_tags', ['b', 'a', 'a', 'B']],
  ...withTagsOption.map((command): [string, string[]] => [command, ['--tags', 'b,a,a,B']]),
])('%s stores unordered and repeated tags as rabbitmqctl does', async (command, args) => {
  const path = command === 'set_user_tags' ? '/users/tagged' : '/vhosts/tagged'
  const results = []
  for (const run of [runRmqctl, runRabbitmqctl]) {
    await removeAll()
    if (command !== 'add_vhost') await send('PUT', path, {tags: ''})
    const {exitCode, stdout} = await run(broker, [command, 'tagged', ...args])
    results.push({exitCode, stdout, tags: (await send('GET', path)).tags})
  }
  expect(results[0]).toEqual(results[1])
})

describe('the default queue type "undefined"', () => {
  it('is not stored by an update that changes nothing', async () => {
    await send('PUT', '/vhosts/tagged', {tags: 'a'})
    const {metadata} = await send('GET', '/vhosts/tagged')
    expect(await runRmqctl(broker, ['set_vhost_tags', 'tagged', 'a'])).toMatchObject({exitCode: 0})
    expect((await send('GET', '/vhosts/tagged')).metadata).toEqual(metadata)
  })

  it('reaches neither a queue nor an export after an update', async () => {
    await send('PUT', '/vhosts/tagged', {})
    expect(await runRmqctl(broker, ['set_vhost_tags', 'tagged', 'a'])).toMatchObject({exitCode: 0})
    await send('PUT', '/queues/tagged/q', {durable: true})
    const directory = mkdtempSync(join(tmpdir(), 'rmqctl-export-'))
    onTestFinished(() => rmSync(directory, {recursive: true}))
    const file = join(directory, 'definitions.json')
    await runRmqctl(broker, ['export', file], {link: createToolLink('rabbitmqadmin')})
    for (const text of [
      (await runRmqctl(broker, ['export_definitions', '-'])).stdout,
      (await runRmqctl(broker, ['dump'], asRmqctl)).stdout,
      readFileSync(file, 'utf8'),
    ]) {
      expect(text).toContain('tagged')
      expect(text).not.toContain('undefined')
    }
  })
})
