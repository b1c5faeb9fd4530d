import {describe, expect, it} from 'vitest'

import {Capture} from '../../../src/output/capture.js'
import {getWrapWidth} from '../../../src/output/description_list.js'
import {createTestContext} from '../../helpers/context.js'

describe('a nested command', () => {
  it.each([
    [{isTTY: true, columns: 40}, 40],
    [{isTTY: false}, Number.POSITIVE_INFINITY],
  ])('has output as wide as the stream that it is for: %j', async (stream, width) => {
    const parent = createTestContext()
    const {context} = new Capture(parent, {target: {...parent.io.stdout, ...stream}})
    expect(getWrapWidth(context.io.stdout)).toBe(width)
  })

  it('is aborted by a signal that its parent command has deferred only once it defers signals itself', () => {
    const parent = createTestContext()
    const {context} = new Capture(parent)
    const listeners = process.listeners('SIGTERM')
    parent.shutdown.defer(() => {})
    process.listeners('SIGTERM').find((listener) => !listeners.includes(listener))?.('SIGTERM')
    expect([parent.signal.reason, context.signal.aborted]).toEqual(['SIGTERM', false])
    context.shutdown.defer(() => {})
    expect(context.signal.reason).toBe('SIGTERM')
  })
})
