import {describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {startCluster} from '../helpers/broker/index.ts'
import {findListeners, findProcesses, isLoopback} from '../helpers/broker/processes.ts'
import {matchesVersion} from '../helpers/broker/versions.ts'
import {waitForCleanup} from '../helpers/live/cleanup.ts'

const version = inject('version')

describe('a cluster', () => {
  it('starts nodes of one version on loopback, joins them, and leaves nothing behind', async () => {
    const {nodes, stop} = await startCluster({version, size: 2})
    try {
      const names = nodes.map(({node}) => node)
      for (const broker of nodes) {
        const {stdout} = await broker.rabbitmqctl('eval', '{node(), lists:sort([node() | nodes()])}.')
        expect(stdout.replace(/\s/g, '')).toBe(`{'${broker.node}',['${names.join("','")}']}`)
        expect(matchesVersion(version, broker.version)).toBe(true)
      }
      const [one, two] = nodes
      await callApi(one, 'PUT', '/vhosts/shared', {})
      expect((await two?.rabbitmqctl('-q', 'list_vhosts'))?.stdout).toContain('shared')

      const listeners = findListeners(findProcesses(one.directory))
      expect(listeners.filter((listener) => !isLoopback(listener))).toEqual([])
      const ports = nodes.flatMap(({amqpPort, managementPort}) => [amqpPort, managementPort])
      expect(listeners.map(({port}) => port)).toEqual(expect.arrayContaining(ports))
    } finally {
      await stop()
    }
    await waitForCleanup(nodes[0].directory)
  })
})
