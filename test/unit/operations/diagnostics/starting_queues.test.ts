import {beforeEach, describe, expect, it, vi} from 'vitest'

import {listSettledQueues} from '../../../../src/operations/snapshot/starting_queues.js'
import {useFakeClock} from '../../../helpers/clock.js'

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
    expect(await listSettledQueues(list)).toEqual(expected)
  })

  it('is the only reason for a second listing', async () => {
    const list = vi.fn().mockResolvedValue([running, {...down, name: 'classic', type: 'classic'}])
    await listSettledQueues(list)
    expect(list).toHaveBeenCalledOnce()
  })
})
