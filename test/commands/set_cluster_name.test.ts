import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const put = (name = 'production') => management().put('/api/cluster-name', {name})

describe('set_cluster_name', () => {
  testAction({
    argv: ['set_cluster_name', 'production'],
    banner: 'Setting cluster name to production ...',
    firstRequest: () => put(),
    arrange: () => put().reply(204),
  })

  for (const name of ['', '.', ' lead ', 'tab\t"ä"', specialChars.name]) {
    it(`accepts the name ${JSON.stringify(name)}`, async () => {
      put(name).reply(204)
      const outcome = await run('set_cluster_name', name)
      expect(outcome).toEqual({exitCode: 0, stdout: `Setting cluster name to ${name} ...\n`, stderr: ''})
    })
  }

  for (const [argv, text] of [
    [[], 'not enough'],
    [['a', 'b'], 'too many'],
  ] as const) {
    it(`refuses ${text} arguments`, async () => {
      const {exitCode, stdout, stderr} = await run('set_cluster_name', ...argv)
      expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
      expect(stderr).toContain(`Error: ${text} arguments.\n`)
    })
  }
})
