import {expect, it} from 'vitest'

import {testAction} from './base_commands.ts'
import {management, mockOverview, mockWhoami, notFound, specialChars} from './management.ts'
import {run} from './run.ts'

/**
 * Tests a command that changes the deletion protection of a virtual host.
 *
 * @param method the HTTP method of the request
 * @param banner the banner for the virtual host `orders`, without the trailing newline
 */
export function testDeletionProtection(name: string, method: 'post' | 'delete', banner: string) {
  const intercept = (vhost = 'orders') => management()[method](`/api/vhosts/${vhost}/deletion/protection`)
  const argv = [name, 'orders']

  testAction({argv, banner, firstRequest: () => intercept(), arrange: () => intercept().reply(204)})

  it('encodes special characters in the name', async () => {
    intercept(specialChars.segment).reply(204)
    expect(await run(name, specialChars.name)).toMatchObject({exitCode: 0, stderr: ''})
  })

  for (const version of ['3.10.8', '4.0.5']) {
    it(`reports that ${version} lacks it`, async () => {
      mockOverview(version)
      const stderr = `Error: RabbitMQ ${version} does not have deletion protection of virtual hosts, added in 4.0.6.\n`
      expect(await run(...argv)).toEqual({exitCode: 69, stdout: `${banner}\n`, stderr})
    })
  }

  it('fails for an unknown vhost', async () => {
    intercept().reply(404, notFound)
    mockWhoami(['administrator'])
    const stderr = "Virtual host 'orders' does not exist\n"
    expect(await run(...argv)).toEqual({exitCode: 65, stdout: `${banner}\n`, stderr})
  })

  it('exits with 77 when the user cannot see the vhost', async () => {
    intercept().reply(404, notFound)
    mockWhoami(['management'])
    expect(await run(...argv)).toMatchObject({exitCode: 77})
  })
}
