import {beforeEach, describe, expect, it, vi} from 'vitest'

import {clock} from '../../../../src/lib/clock.ts'
import {ToolError} from '../../../../src/lib/errors.ts'
import {listSettledQueues} from '../../../../src/operations/snapshot/starting_queues.ts'
import {useFakeClock} from '../../../helpers/clock.ts'

const client = {remainingMs: Number.POSITIVE_INFINITY}
const running = {vhost: '/', name: 'orders', type: 'quorum', state: 'running', online: ['rabbit@one']}
const down = {...running, state: 'down', online: []}

describe('a quorum queue without a running replica', () => {
  beforeEach(() => void useFakeClock())

  it.each([
    ['is running if it was being declared', [running], [running]],
    ['is omitted if it was being deleted', [], []],
    ['is down if it stays like that', [down], [down]],
    ['is omitted if it appears during the wait', [running, {...down, name: 'newer'}], [running]],
  ])('%s', async (_, later, expected) => {
    const list = vi.fn().mockResolvedValueOnce([down]).mockResolvedValue(later)
    expect(await listSettledQueues(client, list)).toEqual(expected)
  })

  it('is down if the second listing fails', async () => {
    const list = vi.fn().mockResolvedValueOnce([down]).mockRejectedValue(new ToolError('no response.', 'temporary'))
    expect(await listSettledQueues(client, list)).toEqual([down])
  })

  it.each([
    [2000, 1],
    [60_000, 2],
  ])('with a slow listing and %i ms left, is listed %i times', async (remainingMs, count) => {
    const list = vi.fn().mockResolvedValue([running])
    list.mockImplementationOnce(() => clock.sleep(1000).then(() => [down]))
    await listSettledQueues({remainingMs}, list)
    expect(list).toHaveBeenCalledTimes(count)
  })

  it('is the only reason for a second listing', async () => {
    const list = vi.fn().mockResolvedValue([running, {...down, name: 'classic', type: 'classic'}])
    await listSettledQueues(client, list)
    expect(list).toHaveBeenCalledOnce()
  })
})
