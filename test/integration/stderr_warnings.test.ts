import {describe, expect, it} from 'vitest'
import {readCommands} from '../../scripts/manifest.ts'

import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, createToolLink, runRmqctl, runRmqctlInNewProcess} from '../helpers/live/tools.ts'

const commands = readCommands()

/** These commands wait, or change something without an argument. */
const others =
  /^(await_|force_gc$|reset_stats_db$|upgrade:|batch$|wait$|check_port|enable_|trace_|remove_classic_|diagnostics:reset_)/

/** All commands that use the API and need no argument. */
const callable = Object.values(commands).filter(
  ({id, args, viaReason, isExtension}) =>
    !viaReason && !isExtension && !others.test(id) && !Object.values(args).some(({required}) => required),
)

describe('in compatibility mode', () => {
  it('a command that succeeds prints nothing on stderr', async () => {
    let succeeded = 0
    for (const {id, columns} of callable) {
      const [name = '', topic] = id.split(':').reverse()
      const link = createToolLink(topic ? `rabbitmq-${topic}` : 'rabbitmqctl')
      for (const args of [[name], ...(columns ? [[name, ...columns]] : [])]) {
        const {exitCode, stderr} = await runRmqctl(broker, args, {link})
        if (exitCode !== 0) continue
        expect({args, stderr}).toEqual({args, stderr: ''})
        succeeded++
      }
    }
    expect(succeeded).toBeGreaterThan(50)
  })

  it('a command that fails prints the reason', async () => {
    const {exitCode, stderr} = await runRmqctl(broker, ['delete_vhost', 'warnings nosuch'])
    expect({exitCode, stderr}).toEqual({exitCode: 65, stderr: expect.stringContaining('does not exist')})
  })

  it('plugins list prints its warnings only if called as rmqctl', async () => {
    const env = {RMQCTL_TRACE_HTTP: ''}
    const link = createToolLink('rabbitmq-plugins')
    expect((await runRmqctlInNewProcess(broker, ['list'], {env, link})).stderr).toBe('')
    expect((await runRmqctl(broker, ['plugins', 'list'], {env, ...asRmqctl})).stderr).toMatch(/^Warning: /)
    expect((await runRmqctl(broker, ['list'], {env, link})).stderr).toBe('')
  })
})
