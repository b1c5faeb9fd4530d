import {expect, it, vi} from 'vitest'
import {summarizeMove} from '../../../src/operations/messages/move/result.ts'
import {connectToMock} from '../../helpers/mock_client.ts'

it('blames the destination for the remaining messages only if an interrupted move has tried them all', async () => {
  const cancellation = {signal: AbortSignal.abort(), report: vi.fn(() => true)}
  const summarize = (total: number) => {
    const report = {result: {total, moved: 2, rejected: 1, returned: 0}, source: {name: 'failed'}, cancellation}
    return summarizeMove(connectToMock(), report as unknown as Parameters<typeof summarizeMove>[1])
  }
  await expect(summarize(3)).rejects.toThrow('only 2 of 3 messages could be moved')
  await summarize(9)
  expect(cancellation.report).toHaveBeenCalledWith("2 of 9 messages were moved, and 7 are still in 'failed'.", false)
})
