import {expect, it} from 'vitest'
import type {JsonObject} from '../../../src/lib/json.ts'
import {listItemFeatures, listVhostFeatures} from '../../../src/model/required_features.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {FakeBroker} from '../../helpers/fake_broker.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run} from '../../helpers/run.ts'

mockNetwork()

it.each<[string, JsonObject, string[]]>([
  ['queues', {arguments: {'x-queue-type': 'classic', 'x-message-ttl': 1, 'x-single-active-consumer': false}}, []],
  ['queues', {arguments: {'x-queue-type': 'quorum', 'x-message-ttl': 1}}, ['quorumQueues', 'quorumMessageTtl']],
  ['queues', {arguments: {'x-queue-type': 'stream'}}, ['streams']],
  ['queues', {arguments: {'x-overflow': 'reject-publish-dlx'}}, ['rejectPublishDlx']],
  ['queues', {arguments: {'x-single-active-consumer': true}}, ['singleActiveConsumer']],
  ['bindings', {arguments: {'x-match': 'all'}}, []],
  ['bindings', {arguments: {'x-match': 'any-with-x'}}, ['matchingOfXHeaders']],
  ['policies', {'apply-to': 'queues', definition: {overflow: 'reject-publish'}}, ['rejectPublish']],
  ['policies', {definition: {'dead-letter-strategy': 'at-least-once'}}, ['atLeastOnceDeadLettering']],
  ['queues', {arguments: {'x-queue-version': 2}}, ['classicQueueVersions']],
  ['policies', {'apply-to': 'quorum_queues'}, ['policiesByQueueType']],
  ['vhosts', {description: '', tags: [], default_queue_type: 'classic', protected_from_deletion: false}, []],
  ['vhosts', {metadata: {tags: ['a'], default_queue_type: 'quorum'}}, ['vhostMetadata', 'defaultQueueType']],
  ['vhosts', {protected_from_deletion: true}, ['deletionProtection']],
  ['users', {limits: {}}, []],
  ['users', {limits: {'max-channels': 1}}, ['userLimits']],
  ['topic_permissions', {}, ['topicPermissions']],
  [
    'parameters',
    {component: 'operator_policy', value: {'apply-to': 'streams'}},
    ['operatorPolicies', 'policiesByQueueType'],
  ],
  ['parameters', {component: 'vhost-limits'}, ['vhostLimits']],
  ['parameters', {component: 'shovel', value: {'src-uri': 'amqp://'}}, []],
  ['parameters', {component: 'shovel', value: {'src-delete-after': 1}}, ['shovelProtocols']],
  ['parameters', {component: 'shovel', value: {'dest-add-forward-headers': true}}, ['shovelProtocols']],
  ['parameters', {component: 'shovel', value: {'src-consumer-args': {}}}, ['shovelConsumerArguments']],
])('lists the features of %s like %j', (category, item, names) => {
  expect(listItemFeatures(category, item)).toEqual(names)
})

it('needs a feature even to reset the metadata of a virtual host', () => {
  const names = listVhostFeatures({description: '', default_queue_type: 'classic'}, 'update')
  expect(names).toEqual(['vhostMetadataUpdate', 'defaultQueueTypeUpdate'])
})

const definitions =
  '{"queues":[{"name":"log","vhost":"/","durable":true,"auto_delete":false,"arguments":{"x-queue-type":"stream"}}]}'

it.each([
  ['declare_queue log --type stream', 69],
  ['import_definitions FILE', 69],
  ['apply FILE', 2],
  ['apply FILE --dry-run', 2],
])('%s sends nothing that an old broker would ignore', async (line, exitCode) => {
  const broker = new FakeBroker('3.8.19')
  const outcome = await run(...line.replace('FILE', writeDefinitionsFile(definitions)).split(' '))
  const stderr = expect.stringContaining('RabbitMQ 3.8.19 does not have streams, added in 3.9')
  expect({...outcome, writes: broker.writes}).toMatchObject({exitCode, stderr, writes: []})
})
