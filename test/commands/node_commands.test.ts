import {describe, expect, it} from 'vitest'
import {management} from '../helpers/management.ts'

import {commands, listInvalidCases, nodeCommands, splitArgs} from '../helpers/node_commands.ts'
import {run} from '../helpers/run.ts'

/** The commands that the API cannot serve. They need a node's own tool. */
const all = Object.values(commands).filter(({viaReason}) => viaReason)

describe.each(all)('$id without --via', ({id, viaReason}) => {
  const argv = id.split(':')
  const name = argv.at(-1)
  const tool = argv.length > 1 ? `rabbitmq-${argv[0]}` : 'rabbitmqctl'

  it('names the command, the reason and the setting, and exits with 69', async () => {
    if (id.startsWith('plugins:')) management().get('/api/config/effective').reply(503)
    const {exitCode, stdout, stderr} = await run(...argv, ...splitArgs(nodeCommands[id]?.validArgs ?? ''))
    expect({exitCode, stdout}).toEqual({exitCode: 69, stdout: ''})
    expect(viaReason).toMatch(/^\w.* .*[^.]$/)
    expect(stderr.replace(/^The enabled plugins could not be checked: .*\n/m, '')).toBe(
      `Error: ${name} must run ${tool} on the node, because ${viaReason}: add an option such as --via 'ssh {host} {command}' or --via 'docker exec -i CONTAINER'. For all commands, set RMQCTL_VIA, or via in the broker's profile.\n`,
    )
  })

  for (const [line, code, problem] of listInvalidCases(id)) {
    it(`refuses ${line || 'no arguments'}`, async () => {
      const {exitCode, stdout, stderr} = await run(...argv, ...splitArgs(line))
      expect({exitCode, stdout}).toEqual({exitCode: code, stdout: ''})
      // rmqctl may add a line of advice.
      expect(stderr.split('\nUsage: ')[0]?.replace(/\nFor a virtual host, .*$/, '')).toBe(`Error: ${problem}`)
    })
  }
})
