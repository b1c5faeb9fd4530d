import {onTestFinished} from 'vitest'

import type {Broker} from '../helpers/broker/index.js'
import {type Behaviour, Front} from '../helpers/front.js'

/** Returns the broker with the URL of a reverse proxy, which runs until the test ends. */
export async function behindProxy(broker: Broker, behave: Behaviour): Promise<Broker> {
  const front = new Front(broker.url)
  onTestFinished(front.close)
  return {...broker, url: await front.client(behave)}
}
