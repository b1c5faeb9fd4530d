// @versions 3.13.7 4.2.5 4.3

import {join} from 'node:path'
import {afterAll, beforeAll, expect, inject, it} from 'vitest'

import type {Broker, Cluster} from '../helpers/broker/index.ts'
import {compareOnce, sortJsonKeys} from '../helpers/live/compare.ts'
import {startNodes} from '../helpers/live/dedicated_brokers.ts'
import {findRunningPid} from '../helpers/live/node_control.ts'
import {runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'

let cluster: Cluster
let broker: Broker
let pidFile: string

beforeAll(async () => {
  cluster = await startNodes(1)
  broker = cluster.nodes[0]
  pidFile = join(broker.directory, broker.node.replace(/@.*/, ''), 'mnesia', `${broker.node}.pid`)
})
afterAll(() => cluster.stop())

it.each([[[]], [['-q']], [['--formatter', 'json']]])('plugins directories %j', async (options) => {
  await compareOnce(broker, {tool: 'rabbitmq-plugins', args: ['directories', ...options], normalize: sortJsonKeys})
})

it.each([[[]], [['-q']], [['-s']], [['--formatter', 'json']]])('wait %j for a running node', async (options) => {
  await compareOnce(broker, {args: ['wait', pidFile, ...options]})
  await compareOnce(broker, {args: ['wait', '--pid', `${findRunningPid(broker)}`, ...options]})
})

it('wait rejects a file without a PID', async () => {
  await compareOnce(broker, {args: ['wait', '/etc/passwd']})
})

it('wait times out on a stopped node, and returns when a starting node can be provisioned', async () => {
  await broker.rabbitmqctl('stop', pidFile)
  const shortTimeoutArgv = ['wait', '--timeout', '1', pidFile]
  const {exitCode, stdout} = await runRabbitmqctl(broker, shortTimeoutArgv)
  expect(await runRmqctl(broker, shortTimeoutArgv)).toMatchObject({exitCode, stdout})

  const args = ['wait', '--timeout', '200', pidFile]
  const waiting = runRmqctl(broker, args)
  cluster.startWithVersion(broker, inject('version'))
  const outcome = await waiting
  expect(await runRmqctl(broker, ['add_user', 'alice', 's3cret'])).toMatchObject({exitCode: 0})
  expect(outcome).toEqual(await runRabbitmqctl(broker, args))
})
