import {describe, expect, it} from 'vitest'
import {dryRunMessage} from '../helpers/base_commands.ts'

import {
  grantAdvice,
  management,
  mockOverview,
  mockUnwritableUsers,
  notFound,
  origin,
  specialChars,
} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const restart = (name = 's', vhost = 'orders') => management().delete(`/api/shovels/vhost/${vhost}/${name}/restart`)
const parameter = () => management().get('/api/parameters/shovel/orders/s')
const argv = ['restart_shovel', '-p', 'orders', 's']
const banner = 'Restarting dynamic Shovel s in virtual host orders on node rabbit@one\n'

describe('restart_shovel', () => {
  for (const [options, stdout] of Object.entries({
    '': banner,
    '-q': '',
    '--formatter json': '',
    '--formatter csv': '',
  })) {
    it(`prints ${stdout ? 'its banner' : 'nothing'} with ${options || 'no option'}`, async () => {
      mockOverview()
      restart().reply(204)
      expect(await run(...argv, ...options.split(' ').filter(Boolean))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('encodes names', async () => {
    mockOverview()
    restart(specialChars.segment, specialChars.segment).reply(204)
    expect(await run('-q', 'restart_shovel', '-p', specialChars.name, specialChars.name)).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
  })

  it('fails for an unknown shovel', async () => {
    mockOverview()
    restart().reply(404, notFound)
    parameter().reply(404, notFound)
    expect(await run(...argv)).toEqual({
      exitCode: 69,
      stdout: banner,
      stderr:
        "Error:\nShovel with the given name was not found on the target node 'rabbit@one' and / or virtual host 'orders'\n",
    })
  })

  it('does not report a shovel as unknown if its state is hidden', async () => {
    mockOverview()
    restart().reply(404, notFound)
    parameter().reply(200, {})
    mockUnwritableUsers()
    expect(await run(...argv)).toEqual({
      exitCode: 69,
      stdout: banner,
      stderr: `Error: the state of shovel 's' is not visible: either it failed to start, or user 'guest' has no permissions in its virtual host.\n${grantAdvice()}`,
    })
  })

  it('says that a shovel has not started if the user could see its state', async () => {
    mockOverview()
    restart().reply(404, notFound)
    parameter().reply(200, {})
    const stderr = "Error: shovel 's' runs on no node: delete it and declare it again.\n"
    expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
  })

  it('fails for a node that is not running', async () => {
    mockOverview()
    management().get('/api/nodes').query({columns: 'name,running', disable_stats: 'true'}).reply(200, [])
    const outcome = await run('restart_shovel', 's', '--url', origin, '-n', 'rabbit@two')
    expect(outcome).toMatchObject({exitCode: 69, stdout: ''})
  })

  it('exits with 77 if the user lacks the permission', async () => {
    mockOverview()
    restart().reply(401, {error: 'not_authorised', reason: 'Access refused'})
    expect(await run(...argv)).toMatchObject({exitCode: 77})
  })

  it('checks only the node in a dry run', async () => {
    mockOverview()
    expect(await run(...argv, '--dry-run')).toEqual({exitCode: 0, stdout: banner, stderr: dryRunMessage})
  })
})
