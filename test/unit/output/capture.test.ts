import {describe, expect, it} from 'vitest'

import {Capture} from '../../../src/output/capture.ts'
import {getWrapWidth} from '../../../src/output/description_list.ts'
import {createSilentContext, createTestContext} from '../../helpers/context.ts'

describe('a nested command', () => {
  it.each([
    [{isTTY: true, columns: 40}, 40],
    [{isTTY: false}, Number.POSITIVE_INFINITY],
  ])('has output as wide as the stream that it is for: %j', async (stream, width) => {
    const parent = createTestContext()
    const {context} = new Capture(parent, {target: {...parent.io.stdout, ...stream}})
    expect(getWrapWidth(context.io.stdout)).toBe(width)
  })

  it('ends with an error after a deferred signal, and leaves the process to its parent command', async () => {
    const {shutdown} = new Capture(createSilentContext()).context
    const listeners = process.listeners('SIGTERM')
    await shutdown.defer('Waiting.', async () => {
      process.listeners('SIGTERM').find((listener) => !listeners.includes(listener))?.('SIGTERM')
    })
    expect(() => shutdown.reraise()).toThrow('exit code 143')
  })
})
