import {expect, it} from 'vitest'

import {findFreePorts} from '../../helpers/broker/ports.ts'

it('never offers a port twice, even if no node listens on it', async () => {
  const ports: number[] = []
  // Among 500 random ports, about eight would be repeated.
  while (ports.length < 500) ports.push(...(await findFreePorts(1)).flatMap(Object.values))
  expect(new Set(ports).size).toBe(ports.length)
})
