import {test} from 'vitest'

import {createVhost, sendRequest} from './requests.ts'
import {broker} from './shared_broker.ts'
import {asRmqctl, runRmqctl} from './tools.ts'

function createVhostFixture(vhost: string) {
  const segment = encodeURIComponent(vhost)
  const rmqctl = (...args: string[]) => runRmqctl(broker, ['-q', '-p', vhost, ...args], asRmqctl)
  return {
    vhost,
    /** The name of the virtual host, encoded as a path segment. */
    segment,
    rmqctl,
    async declare(name: string, ...flags: string[]): Promise<void> {
      const {exitCode, stderr} = await rmqctl('declare_queue', ...flags, name)
      if (exitCode !== 0) throw new Error(`declare_queue ${name}: ${exitCode} ${stderr}`)
    },
    shovels: () => sendRequest(broker, 'GET', `/parameters/shovel/${segment}`),
    async namesOf(kind: 'queues' | 'exchanges' | 'policies'): Promise<string[]> {
      const resources: {name: string}[] = await sendRequest(
        broker,
        'GET',
        `/${kind}/${segment}?columns=name&disable_stats=true`,
      )
      return resources.map(({name}) => name)
    },
  }
}

/**
 * Gives each test a separate virtual host on the shared broker, so that tests that wait for statistics can run
 * concurrently.
 */
export const it = test.extend<{isolatedVhost: ReturnType<typeof createVhostFixture>}>({
  isolatedVhost: async ({task}, use) => {
    const isolatedVhost = createVhostFixture(`own/ä "${task.id}"`)
    await createVhost(broker, isolatedVhost.vhost)
    await use(isolatedVhost)
    await sendRequest(broker, 'DELETE', `/vhosts/${isolatedVhost.segment}`)
  },
})
