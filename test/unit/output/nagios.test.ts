import {expect, it} from 'vitest'

import {Capture} from '../../../src/output/capture.ts'
import {createContext} from '../../../src/output/context.ts'
import {printPluginResult} from '../../../src/output/nagios.ts'

it.each([
  [3, -Infinity, Infinity, '3'],
  [3, -Infinity, 10, '3;;10'],
  [-3, -Infinity, 10, '-3;;~:10'],
  [3, -5, Infinity, '3;;-5:'],
  [3, 0, 0, '3;;0:0'],
])('formats %d with bounds from %d to %d as %s', (value, min, max, text) => {
  const capture = new Capture(createContext())
  printPluginResult(capture.context.io, {
    status: 'OK',
    summary: 'a\nb',
    metrics: [{label: 'rate', value, critical: {min, max}}],
  })
  expect(capture.stdout).toBe(`RABBITMQ OK - a, b | rate=${text}\n`)
})
