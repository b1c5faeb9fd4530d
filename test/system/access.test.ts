// @versions 3.10.8

import {readFileSync} from 'node:fs'
import {createServer, type Server} from 'node:http'
import type {AddressInfo} from 'node:net'

import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {clearState, namePrefix} from '../helpers/live/state.ts'
import {asRmqctl, runRmqctl, spawnRmqctl} from '../helpers/live/tools.ts'

const vhost = `${namePrefix}_hidden`
const secret = 'hunter2-ä'

const runAsUser = (username: string, ...args: string[]) =>
  runRmqctl(broker, args, {env: {RMQCTL_USERNAME: username, RMQCTL_PASSWORD: secret}, ...asRmqctl})

beforeAll(async () => {
  await clearState(broker)
  await callApi(broker, 'PUT', `/vhosts/${vhost}`, {})
  for (const tag of ['', 'management', 'monitoring', 'administrator']) {
    await callApi(broker, 'PUT', `/users/${namePrefix}_${tag}`, {password: secret, tags: tag})
  }
})
afterAll(() => clearState(broker))

describe('a user of the broker', () => {
  it('refuses a wrong password', async () => {
    const {exitCode, stdout, stderr} = await runAsUser('guest', '-q', 'list_users')
    expect({exitCode, stdout}).toEqual({exitCode: 77, stdout: ''})
    expect(stderr).toMatch(
      /^Error: http:\/\/127.0.0.1:\d+ refused the user "guest" or its password \(401\): check RMQCTL_PASSWORD\.$/m,
    )
    expect(stderr).not.toContain(secret)
  })

  it('names the missing tag to a user without tags', async () => {
    const {exitCode, stderr} = await runAsUser(`${namePrefix}_`, 'list_vhosts')
    expect(exitCode).toBe(77)
    expect(stderr).toMatch(/has no tag.*set_user_tags/)
  })

  for (const tag of ['management', 'monitoring']) {
    for (const args of [
      ['list_users'],
      ['add_user', `${namePrefix}_new`, 's3cret'],
      ['add_vhost', `${namePrefix}_new`],
      ['delete_vhost', vhost],
    ]) {
      it(`refuses ${args[0]} to a user with the tag ${tag}`, async () => {
        const {exitCode, stderr} = await runAsUser(`${namePrefix}_${tag}`, ...args)
        expect(exitCode).toBe(77)
        expect(stderr).toMatch(new RegExp(`^Error: .* does not let the user "${namePrefix}_${tag}" .* \\(401\\)`))
      })
    }
  }

  it('does not tell a user without permissions whether a virtual host exists', async () => {
    for (const name of [vhost, `${namePrefix}_missing`]) {
      expect((await runAsUser(`${namePrefix}_management`, 'list_queues', '-p', name)).exitCode, name).toBe(77)
    }
  })

  it('warns a user with limited permissions that the list is filtered', async () => {
    const {exitCode, stdout, stderr} = await runAsUser(`${namePrefix}_management`, '-q', 'list_vhosts')
    expect({exitCode, stdout}).toEqual({exitCode: 0, stdout: '\n'})
    expect(stderr).toBe(
      `Note: the list is limited to objects visible to user '${namePrefix}_management': check as a monitoring user.\n`,
    )
  })

  it('reports a missing virtual host to a user who can see all of them', async () => {
    const {exitCode, stdout, stderr} = await runAsUser(
      `${namePrefix}_monitoring`,
      '-q',
      'list_queues',
      '-p',
      `${namePrefix}_missing`,
    )
    expect({exitCode, stdout}).toEqual({exitCode: 0, stdout: ''})
    expect(stderr).toContain(`Virtual host '${namePrefix}_missing' does not exist\n`)
  })

  it('leaves the permissions that the API gives the creator of a virtual host', async () => {
    expect(await runAsUser(`${namePrefix}_administrator`, '-q', 'add_vhost', `${namePrefix}_created`)).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
    const {body} = await callApi(broker, 'GET', `/vhosts/${namePrefix}_created/permissions`)
    expect(body).toMatchObject([{user: `${namePrefix}_administrator`, configure: '.*', write: '.*', read: '.*'}])
  })
})

describe('a secret', () => {
  let server: Server
  let url: string

  beforeAll(async () => {
    server = createServer(() => {})
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  })
  afterAll(() => {
    server.closeAllConnections()
    server.close()
  })

  it('does not appear among the arguments of the process', async () => {
    const child = spawnRmqctl(broker, ['--password', secret, '--username', 'u', '--url', url, 'add_user', 'x', secret])
    await new Promise((resolve) => server.once('request', resolve))
    expect(readFileSync(`/proc/${child.pid}/cmdline`, 'utf8')).not.toContain(secret)
    child.kill()
  })

  it('does not appear in a trace', async () => {
    const args = [
      '--trace-http',
      '--password',
      secret,
      '--username',
      `${namePrefix}_administrator`,
      'change_password',
      `${namePrefix}_`,
      secret,
    ]
    const {exitCode, stdout, stderr} = await runRmqctl(broker, args)
    expect(exitCode).toBe(0)
    expect(stderr).toMatch(
      /^GET http:\/\/[^/]+\/api\/users\/chg_ 200 \d+ ms\nPUT http:\/\/[^/]+\/api\/users\/chg_ 204 \d+ ms\nGET http:\/\/[^/]+\/api\/users\/chg_ 200 \d+ ms\n$/,
    )
    expect(stdout + stderr).not.toContain(secret)
  })
})
