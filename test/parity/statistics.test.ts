import {describe, expect, inject, it} from 'vitest'

import {compareOnce, formatTitle, type ParityCase} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {runRmqctl} from '../helpers/live/tools.ts'

describe('reset_stats_db', () => {
  const cases: ParityCase[] = [
    {args: ['reset_stats_db']},
    {args: ['reset_stats_db', 'extra', 'arguments']},
    {args: ['reset_stats_db', '--all']},
    {args: ['reset_stats_db', '-q', '--formatter', 'json']},
    {args: ['reset_stats_db', '-n', broker.node, '--dry-run']},
  ]
  // Debian's 3.10.8 does not find the command of its own plugin.
  if (inject('version') !== '3.10.8') for (const each of cases) it(formatTitle(each), () => compareOnce(broker, each))
  else
    it('resets the statistics', async () => {
      for (const {args} of cases) expect(await runRmqctl(broker, args)).toMatchObject({exitCode: 0, stderr: ''})
    })
})
