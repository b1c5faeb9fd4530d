import {describe, expect, it} from 'vitest'

import {Capture} from '../../../src/output/capture.js'
import {getWrapWidth} from '../../../src/output/description_list.js'
import {createTestContext} from '../../helpers/context.js'

describe('collected output', () => {
  it.each([
    [{isTTY: true, columns: 40}, 40],
    [{isTTY: false}, Number.POSITIVE_INFINITY],
  ])('is as wide as the stream that it is for: %j', async (stream, width) => {
    const parent = createTestContext()
    const {context} = new Capture(parent, {target: {...parent.io.stdout, ...stream}})
    expect(getWrapWidth(context.io.stdout)).toBe(width)
  })
})
