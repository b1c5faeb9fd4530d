import {afterAll, beforeEach, describe, expect, it} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'
import {dropRequest, dropResponse, type ProxyHandler, passThrough} from '../../helpers/intercepting_proxy.ts'
import {putBehindProxy} from '../../helpers/live/proxy.ts'
import {getExportedUser, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {runRmqctl, runRmqctlInNewProcess} from '../../helpers/live/tools.ts'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const read = (path: string) =>
  path.startsWith('/users/') ? getExportedUser(broker, path.slice('/users/'.length)) : send('GET', path)
const paths = ['/users/carol', '/users/dave', '/vhosts/shared']

async function removeObjects() {
  for (const path of paths) await callApi(broker, 'DELETE', path)
}

beforeEach(async () => {
  await removeObjects()
  await send('PUT', '/users/carol', {password: 's3cret', tags: 'administrator'})
  await send('PUT', '/vhosts/shared', {description: 'old', tags: 'old'})
})
afterAll(removeObjects)

/** Gives the first PUTs to these handlers, and passes all other requests through. */
const handlingPuts = (...handlers: ProxyHandler[]) =>
  putBehindProxy(broker, (request, ...rest) =>
    ((request.method === 'PUT' && handlers.shift()) || passThrough)(request, ...rest),
  )

/** Holds a request back until another client has made a change. */
const after =
  (change: () => Promise<unknown>, handler = passThrough): ProxyHandler =>
  async (...args) => {
    await change()
    return handler(...args)
  }

const faults: [string, ProxyHandler[]][] = [
  ['its write', []],
  ['the retry of its write', [dropRequest]],
]

describe.each(faults)('if another client acts just before %s,', (_, earlier) => {
  it.each([
    ['change_password carol hunter2', '/users/carol', 67],
    ['clear_password carol', '/users/carol', 69],
    ['set_user_tags carol a', '/users/carol', 67],
    ['set_vhost_tags shared a', '/vhosts/shared', 65],
    ['update_vhost_metadata shared --description new', '/vhosts/shared', 65],
    ['trace_on -p shared', '/vhosts/shared', 65],
  ])('%s does not bring back %s', async (line, path, exitCode) => {
    const proxy = await handlingPuts(
      ...earlier,
      after(() => send('DELETE', path)),
    )
    const outcome = await runRmqctl(proxy, line.split(' '))
    expect(await callApi(broker, 'GET', path)).toMatchObject({status: 404})
    expect(outcome).toMatchObject({exitCode, stderr: expect.stringMatching(/does not exist|no_such_user/)})
  })

  it('add_user does not overwrite the user', async () => {
    let created: unknown
    const create = async () => {
      await send('PUT', '/users/dave', {password: 'hunter2', tags: 'monitoring'})
      created = await read('/users/dave')
    }
    const outcome = await runRmqctl(await handlingPuts(...earlier, after(create)), ['add_user', 'dave', 's3cret'])
    expect(await read('/users/dave')).toEqual(created)
    expect(outcome).toMatchObject({exitCode: 70, stderr: expect.stringContaining('already exists')})
  })
})

describe.each([
  ['request', dropRequest],
  ['response', dropResponse],
])('a conditional write whose %s is lost', (_, fault) => {
  it.each([
    ['add_user dave s3cret', '/users/dave', {tags: []}],
    ['set_user_tags carol a', '/users/carol', {tags: ['a']}],
    ['clear_password carol', '/users/carol', {password_hash: '', tags: ['administrator']}],
    ['set_vhost_tags shared a', '/vhosts/shared', {description: 'old', tags: ['a']}],
  ])('succeeds: %s', async (line, path, fields) => {
    expect(await runRmqctl(await handlingPuts(fault), line.split(' '))).toMatchObject({exitCode: 0, stderr: ''})
    expect(await read(path)).toMatchObject(fields)
  })
})

describe('a write that an outdated one has undone is repeated', () => {
  /** Lets another client write back what it has read before the command, with its own change, as the command waits. */
  async function undoingOnce(path: string, change: object) {
    const outdated = await read(path)
    return handlingPuts(async (request, response, proxy) => {
      const {status, headers, body} = await proxy.forward(request)
      await send('PUT', path, {...outdated, ...change})
      response.writeHead(status, headers).end(body)
    })
  }
  const asCarol = {env: {RMQCTL_USERNAME: 'carol', RMQCTL_PASSWORD: 's3cret'}}

  it.each([
    ['another user', {}],
    ['the caller', asCarol],
  ])('change_password of %s', async (_, options) => {
    const proxy = await undoingOnce('/users/carol', {tags: ['administrator', 'a']})
    expect(await runRmqctl(proxy, ['change_password', 'carol', 'hunter2'], options)).toMatchObject({exitCode: 0})
    expect(await read('/users/carol')).toMatchObject({tags: ['administrator', 'a']})
    expect(await runRmqctl(broker, ['authenticate_user', 'carol', 'hunter2'])).toMatchObject({exitCode: 0})
  })

  it.each([
    ['another user', {}],
    ['the caller', asCarol],
  ])('set_user_tags of %s', async (_, options) => {
    // A new salt changes the hash, and lets the caller log in as before.
    const proxy = await undoingOnce('/users/carol', {password: 's3cret', password_hash: undefined})
    expect(await runRmqctl(proxy, ['set_user_tags', 'carol', 'a'], options)).toMatchObject({exitCode: 0})
    expect(await read('/users/carol')).toMatchObject({tags: ['a']})
  })

  it('unless that write has changed nothing else', async () => {
    const before = await read('/users/carol')
    const proxy = await undoingOnce('/users/carol', {})
    expect(await runRmqctl(proxy, ['set_user_tags', 'carol', 'a'])).toMatchObject({exitCode: 75})
    expect(await read('/users/carol')).toEqual(before)
  })

  it('set_vhost_tags', async () => {
    const proxy = await undoingOnce('/vhosts/shared', {description: 'new'})
    expect(await runRmqctl(proxy, ['set_vhost_tags', 'shared', 'a'])).toMatchObject({exitCode: 0})
    expect(await send('GET', '/vhosts/shared')).toMatchObject({description: 'new', tags: ['a']})
  })
})

it('change_password and set_user_tags both take effect if they have read the same user', async () => {
  let resolve = () => {}
  const bothArrived = new Promise<void>((onArrival) => (resolve = onArrival))
  const first = after(() => bothArrived)
  const second: ProxyHandler = (...args) => {
    resolve()
    return passThrough(...args)
  }
  const proxy = await handlingPuts(first, second)
  const lines = ['change_password carol hunter2', 'set_user_tags carol a']
  const outcomes = await Promise.all(lines.map((line) => runRmqctlInNewProcess(proxy, line.split(' '))))
  expect(outcomes).toMatchObject([{exitCode: 0}, {exitCode: 0}])
  expect(await read('/users/carol')).toMatchObject({tags: ['a']})
  expect(await runRmqctl(broker, ['authenticate_user', 'carol', 'hunter2'])).toMatchObject({exitCode: 0})
})
