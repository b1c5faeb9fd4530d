// @versions 3.13.7 4.2.5 4.3

import {expect, it, onTestFinished} from 'vitest'

import type {Broker} from '../../helpers/broker/index.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

const toUrl = ({url}: Broker) => url.replace('//', '//guest:guest@')

async function addUser(node: Broker, name: string, {tags = '', isGranted = false} = {}): Promise<void> {
  await sendRequest(node, 'PUT', `/users/${name}`, {password_hash: '', tags})
  if (node === broker) onTestFinished(() => sendRequest(node, 'DELETE', `/users/${name}`))
  if (isGranted) await sendRequest(node, 'PUT', `/permissions/compared/${name}`, {configure: '', write: '', read: '.*'})
}

it('diff --from --to -p compares only the users of that virtual host', async () => {
  const target = await startNode()
  onTestFinished(() => target.stop())
  for (const node of [broker, target]) await createVhost(node, 'compared')
  onTestFinished(() => sendRequest(broker, 'DELETE', '/vhosts/compared'))
  const listUserChanges = async (...args: string[]) => {
    const clusters = ['--from', toUrl(broker), '--to', toUrl(target)]
    const {stdout} = await runRmqctl(broker, ['diff', ...clusters, '--json', '--only', 'users/^cmp', ...args], asRmqctl)
    const changes: {action: string; name: string}[] = JSON.parse(stdout).changes
    return changes.map(({action, name}) => `${action} ${name}`).sort()
  }
  await addUser(broker, 'cmp-source')
  await addUser(target, 'cmp-target')
  await addUser(broker, 'cmp-both', {tags: 'management'})
  await addUser(target, 'cmp-both')
  expect(await listUserChanges('-p', 'compared')).toEqual([])
  expect(await listUserChanges()).toEqual(['create cmp-source', 'delete cmp-target', 'update cmp-both'])

  await addUser(broker, 'cmp-new', {isGranted: true})
  await addUser(target, 'cmp-old', {isGranted: true})
  await addUser(target, 'cmp-both', {isGranted: true})
  expect(await listUserChanges('-p', 'compared')).toEqual(['create cmp-new', 'delete cmp-old', 'update cmp-both'])
})
