import {expect, it} from 'vitest'

import {readNodeName} from '../../../src/model/pods.ts'

it.each([
  ['RABBITMQ_NODENAME', 'rabbit@$(POD).$(SERVICE).$(NAMESPACE)', 'rabbit@mq-1.nodes.prod'],
  ['RABBITMQ_NODE_NAME', 'rabbit@$(POD).headless.$(NAMESPACE).svc.example', 'rabbit@mq-1.headless.prod.svc.example'],
  ['RABBITMQ_NODENAME', 'hare@$(POD)', 'hare@mq-1'],
  ['RABBITMQ_NODENAME', 'rabbit@$(POD).$(UNKNOWN)', 'rabbit@mq-1'],
  ['RABBITMQ_NODENAME', 'rabbit@localhost', 'rabbit@mq-1'],
  ['OTHER', 'hare@$(POD)', 'rabbit@mq-1'],
])('the node on a pod with %s=%s is %s', (name, value, expected) => {
  const env = [
    {name: 'POD', valueFrom: {fieldRef: {fieldPath: 'metadata.name'}}},
    {name: 'NAMESPACE', valueFrom: {fieldRef: {fieldPath: 'metadata.namespace'}}},
    {name: 'SERVICE', value: 'nodes'},
    {name, value},
  ]
  const containers = [{name: 'sidecar'}, {name: 'rabbitmq', env}]
  expect(readNodeName({metadata: {name: 'mq-1', namespace: 'prod'}, spec: {containers}})).toBe(expected)
})
