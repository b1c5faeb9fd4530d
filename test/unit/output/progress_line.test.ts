import {expect, it, vi} from 'vitest'
import {ProgressLine} from '../../../src/output/progress.ts'
import {useFakeClock} from '../../helpers/clock.ts'

it('erases the progress line when it is dismissed, although its activity goes on', async () => {
  useFakeClock()
  const writes: string[] = []
  const line = new ProgressLine({write: (text) => writes.push(text)})
  await line.track({kind: 'wait', describe: () => 'Waiting'}, async () => {
    vi.advanceTimersByTime(1000)
    line.dismiss()
    vi.advanceTimersByTime(1000)
    expect(writes).toEqual([expect.stringContaining('Waiting (1 s)'), '\r\u001b[K'])
  })
})
