// @versions 4.2.5

import {expect, it} from 'vitest'
import {runCtl} from '../../helpers/live/nodes.ts'
import {broker} from '../../helpers/live/shared_broker.ts'

// The shared broker is started by `startNode`, like all others in this directory.
it.each(['collect_statistics_interval', 'quorum_tick_interval'])('the broker has the default %s', async (setting) => {
  // RabbitMQ has the default of the tick interval in its code.
  expect(await runCtl(broker, 'eval', `application:get_env(rabbit, ${setting}, 5000).`)).toBe('5000\n')
})
