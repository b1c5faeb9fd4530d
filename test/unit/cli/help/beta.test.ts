import {describe, expect, it} from 'vitest'

import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const migrateCommands = ['plan', 'start', 'status', 'switch', 'finish'].map((name) => `migrate ${name}`)

describe('the help', () => {
  it.each(['convert_queues', 'rolling_restart', ...migrateCommands])('says that %s is in beta', async (command) => {
    expect((await run('help', ...command.split(' '))).stdout).toContain(
      'This command is in beta: its options and output',
    )
  })

  it('marks only the beta commands in its list', async () => {
    const {stdout} = await run('help', 'commands')
    expect(stdout.match(/(?<=^ +)\w+(?= .*\(beta\)$)/gm)?.sort()).toEqual([
      'convert_queues',
      'migrate',
      'rolling_restart',
    ])
  })

  it('marks --replace, but not the rest of apply', async () => {
    const {stdout} = await run('help', 'apply')
    expect(stdout.match(/^.*beta.*$/gm)).toEqual([expect.stringMatching(/^ +--replace /)])
  })
})
