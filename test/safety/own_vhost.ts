import {test} from 'vitest'

import {makeVhost, sendTo} from '../helpers/live/send.js'
import {broker} from '../helpers/live/shared_broker.js'
import {ours, ownName} from '../helpers/live/tools.js'

function describeVhost(vhost: string) {
  const segment = encodeURIComponent(vhost)
  const rmqctl = (...args: string[]) => ours(broker, ['-q', '-p', vhost, ...args], ownName)
  return {
    vhost,
    /** the name of the virtual host, encoded for a path */
    segment,
    rmqctl,
    declare: (name: string, ...options: string[]) => rmqctl('declare_queue', ...options, name),
    shovels: () => sendTo(broker, 'GET', `/parameters/shovel/${segment}`),
    async namesOf(kind: 'queues' | 'exchanges'): Promise<string[]> {
      const all: {name: string}[] = await sendTo(broker, 'GET', `/${kind}/${segment}?columns=name&disable_stats=true`)
      return all.map(({name}) => name)
    },
  }
}

/** Gives a test a virtual host of its own on the shared broker, so that tests that wait for statistics can run concurrently. */
export const it = test.extend<{own: ReturnType<typeof describeVhost>}>({
  own: async ({task}, use) => {
    const own = describeVhost(`own/ä "${task.id}"`)
    await makeVhost(broker, own.vhost)
    await use(own)
    await sendTo(broker, 'DELETE', `/vhosts/${own.segment}`)
  },
})
