import {describe, expect, it} from 'vitest'

import {Capture, captured} from '../../../src/output/capture.js'
import {widthOf} from '../../../src/output/entries.js'
import {print, stdout} from '../../../src/output/streams.js'

describe('collected output', () => {
  it.each([
    [{isTTY: true, columns: 40}, 40],
    [{isTTY: false}, Number.POSITIVE_INFINITY],
  ])('is as wide as the stream that it is for: %j', async (stream, width) => {
    const capture = new Capture(stream)
    await captured(capture, async () => print(`${widthOf(stdout())}`))
    expect(capture.out).toBe(`${width}`)
  })
})
