// @versions 3.13.7 4.2.5 4.3

import {describe, expect, it, onTestFinished} from 'vitest'
import {passThrough, respondWith} from '../../helpers/intercepting_proxy.ts'
import {runSuggestion} from '../../helpers/live/doctor.ts'
import {
  entryPath,
  isCreation,
  isFromTemporaryUser,
  listEntries,
  listTemporaryUsers,
  listTraces,
  noRights,
  onCallEnv,
  runEverywhere,
  runOnCall,
  segment,
  send,
  useOnCallAdministrator,
  vhost,
} from '../../helpers/live/on_call.ts'
import {putBehindProxy} from '../../helpers/live/proxy.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {createToolLink} from '../../helpers/live/tools.ts'

useOnCallAdministrator()

const localUri = `amqp:///${segment}`
const toShovel = (uri: string) => ({'src-uri': uri, 'src-queue': 'q', 'dest-uri': localUri, 'dest-queue': 'out'})
const listParameters = async () =>
  (await send('GET', '/parameters')).filter((each: {vhost: string}) => each.vhost === vhost)

async function declareShovel() {
  await send('PUT', `/parameters/shovel/${segment}/archive`, {value: toShovel(localUri)})
  await expect.poll(() => send('GET', `/shovels/${segment}`), {timeout: 20_000}).toMatchObject([{state: 'running'}])
}

const runDoctor = async (options?: Parameters<typeof runEverywhere>[1], ...args: string[]) => {
  const {exitCode, stdout} = await runEverywhere(['doctor', '--json', ...args], options)
  const isInVhost = ({objects}: {objects: {name: string; vhost?: string}[]}) =>
    objects.some((object) => (object.vhost ?? object.name) === vhost)
  return {exitCode, findings: JSON.parse(stdout).findings.filter(isInVhost)}
}

describe('an administrator without an entry', () => {
  it('sees a shovel, as a monitoring user without rights in its virtual host only', async () => {
    await createVhost(broker, 'plain')
    onTestFinished(() => send('DELETE', '/vhosts/plain'))
    await declareShovel()
    const entries: unknown[] = []
    const on = await putBehindProxy(broker, async (request, response, proxy) => {
      if (request.url?.startsWith('/api/shovels'))
        for (const {name, tags} of await listTemporaryUsers())
          entries.push({tags, grants: await send('GET', `/users/${name}/permissions`)})
      return passThrough(request, response, proxy)
    })
    for (const link of [createToolLink('rabbitmqctl'), createToolLink('rmqctl')])
      expect(await runEverywhere(['shovel_status'], {on, link})).toMatchObject({
        exitCode: 0,
        stdout: expect.stringContaining('archive'),
        stderr: '',
      })
    const entry = {tags: ['monitoring'], grants: [{...noRights, user: expect.stringMatching(/-oncall$/), vhost}]}
    expect(entries).toEqual([entry, entry])
    expect((await runDoctor()).findings).toEqual([])
    await send('PUT', `/parameters/shovel/${segment}/broken`, {value: toShovel('amqp://127.0.0.1:1')})
    expect(await runDoctor()).toMatchObject({exitCode: 69, findings: [{rule: 'shovel-down'}]})
    expect((await runEverywhere(['shovel_status', '-p', 'missing'], {on})).stdout).not.toContain('archive')
    expect([entries.length, await listTraces()]).toEqual([2, []])
  })

  it('sees a failing federation link, which the API does not hide', async () => {
    await send('PUT', `/parameters/federation-upstream/${segment}/up`, {value: {uri: 'amqp://127.0.0.1:1'}})
    await send('PUT', `/policies/${segment}/federate`, {pattern: '^q$', definition: {'federation-upstream': 'up'}})
    await expect
      .poll(() => runDoctor(), {timeout: 30_000})
      .toMatchObject({exitCode: 69, findings: [{rule: 'federation-link-down'}]})
  })

  it.each([
    ['shovel_status', 'GET', 'archive'],
    ['restart_shovel archive', 'DELETE', 'Restarting'],
  ])('takes no answer to %s for a fact if its user has been deleted', async (command, method, expected) => {
    await declareShovel()
    let count = 0
    const on = await putBehindProxy(broker, async (request, response, proxy) => {
      const isDelegated = request.method === method && isFromTemporaryUser(request)
      if (isDelegated && request.url?.startsWith('/api/shovels') && ++count <= 2)
        for (const {name} of await listTemporaryUsers()) await send('DELETE', `/users/${name}`)
      return passThrough(request, response, proxy)
    })
    expect(await runOnCall(command.split(' '), {on})).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining(expected),
    })
    expect([count, await listTraces()]).toEqual([3, []])
  })

  it.each([
    ['in a dry run', {RMQCTL_DRY_RUN: '1'}, false],
    ['if a gateway refuses the user', {}, true],
  ])('is told what was not checked %s', async (_, env, isAttempted) => {
    await declareShovel()
    let attemptCount = 0
    const on = await putBehindProxy(broker, (request, response, proxy) => {
      if (isCreation(request)) attemptCount++
      return (isCreation(request) ? respondWith(403) : passThrough)(request, response, proxy)
    })
    const stderr = expect.stringContaining(`the list omits vhost '${vhost}'`)
    expect(await runEverywhere(['shovel_status'], {on, env})).toMatchObject({exitCode: 3, stderr})
    expect(await runDoctor({on, env})).toMatchObject({exitCode: 0, findings: [{rule: 'unchecked-vhost'}]})
    expect(await runOnCall(['get_messages', 'q'], {on, env})).toMatchObject({exitCode: isAttempted ? 77 : 0})
    expect(await runDoctor({on}, '--dry-run')).toMatchObject({findings: [{rule: 'unchecked-vhost', command: null}]})
    expect(attemptCount > 0).toBe(isAttempted)
  })
})

describe('a link that logs in as an administrator without an entry', () => {
  const toUri = (address: string, user = 'oncall:s3cret') => `amqp://${user}@${address}/${segment}`
  const ownAddress = () => `127.0.0.1:${broker.amqpPort}`
  const setShovel = (uri: string) => runOnCall(['-q', 'set_parameter', 'shovel', 's', JSON.stringify(toShovel(uri))])

  it('is refused by every command, with a cure that works', async () => {
    const uri = toUri(ownAddress())
    const value = toShovel(uri)
    const stdin = JSON.stringify({queues: [{name: 'other'}], parameters: [{component: 'shovel', name: 's', value}]})
    const declaration = ['declare', 'parameter', 'component=shovel', 'name=s', `value=${JSON.stringify(value)}`]
    const admin = await runEverywhere(['-V', vhost, ...declaration], {link: createToolLink('rabbitmqadmin')})
    expect(admin).toMatchObject({exitCode: 1, stderr: expect.stringContaining('no lasting permissions')})
    const refusals = [
      await setShovel(uri),
      await setShovel(toUri('')),
      await runOnCall(['declare_federation_upstream', 'up', '--uri', uri]),
      await runOnCall(['declare_federation_upstream', 'up', '--uri', uri, '--dry-run']),
      await runOnCall(['apply', '-'], {stdin}),
    ]
    for (const outcome of refusals)
      expect(outcome).toMatchObject({
        exitCode: 77,
        stderr: expect.stringMatching(/nothing was changed: .* no lasting permissions/),
      })
    expect([await listParameters(), await listEntries()]).toEqual([[], []])
    expect(await send('GET', `/queues/${segment}`)).toHaveLength(1)

    await runSuggestion(broker, {command: `${/run: (rmqctl .*)/.exec(refusals[0]?.stderr ?? '')?.[1]}`}, onCallEnv)
    await fillQueue(broker, vhost, 'q', 1)
    await send('PUT', `/queues/${segment}/out`, {durable: true})
    expect(await setShovel(uri)).toMatchObject({exitCode: 0})
    await expect.poll(() => drainQueue(broker, vhost, 'out'), {timeout: 20_000}).toEqual(['0'])
  })

  it.each([
    ['no user', () => localUri],
    ['another user', () => toUri(ownAddress(), 'guest:guest')],
    ['the same user on another broker', () => toUri('127.0.0.1:1')],
  ])('is accepted with %s', async (_, getUri) => {
    expect(await setShovel(getUri())).toMatchObject({exitCode: 0})
    expect([(await listParameters()).length, await listEntries()]).toEqual([1, []])
  })

  it('is accepted if the same plan grants permissions', async () => {
    const parameters = [{component: 'shovel', name: 's', value: toShovel(toUri(ownAddress()))}]
    const permissions = [{user: 'oncall', configure: '.*', write: '.*', read: '.*'}]
    expect(await runOnCall(['apply', '-'], {stdin: JSON.stringify({parameters, permissions})})).toMatchObject({
      exitCode: 0,
    })
    expect(await listEntries()).toMatchObject(permissions)
  })
})

it('a monitoring user is told that a virtual host is omitted, until the suggested entry is set', async () => {
  await send('PUT', '/users/oncall', {password: 's3cret', tags: 'monitoring'})
  const lists = [
    ['list_queues', '--all-vhosts'],
    ['list_exchanges', '--all-vhosts'],
    ['shovel_status'],
    ['federation_status'],
    ['top'],
  ]
  for (const args of lists)
    expect(await runEverywhere(args), args[0]).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining(`'${vhost}'`),
    })
  expect((await runEverywhere(['list_exchanges', '--all-vhosts'])).stdout).toContain('amq.direct')
  expect(await runEverywhere(['list_queues', '-p', '/'])).toMatchObject({exitCode: 0})
  expect(await runEverywhere(['list_queues', '--all-vhosts', '--where', 'vhost=/'])).toMatchObject({exitCode: 0})
  const purge = ['purge_queue', '--all-vhosts', '--match', '^q$', '--yes']
  expect(await runEverywhere(purge)).toMatchObject({exitCode: 77, stderr: expect.stringContaining(`'${vhost}'`)})
  expect(await runEverywhere([...purge, '--where', 'vhost=/'])).toMatchObject({exitCode: 0})
  expect(await runOnCall(['list_queues'])).toMatchObject({exitCode: 77})
  expect(await runDoctor()).toMatchObject({exitCode: 0, findings: [{rule: 'unchecked-vhost', severity: 'warning'}]})

  const {findings} = JSON.parse((await runEverywhere(['doctor', '--json'])).stdout)
  for (const finding of findings) if (finding.rule === 'unchecked-vhost') await runSuggestion(broker, finding)
  expect(await listEntries()).toContainEqual({user: 'oncall', vhost, ...noRights})
  for (const args of lists) expect(await runEverywhere(args), args[0]).toMatchObject({exitCode: 0, stderr: ''})
  expect((await runDoctor()).findings).toEqual([])
})

it('a monitoring user is told so under the name rabbitmqadmin too, for the lists that the API filters', async () => {
  await send('PUT', '/users/oncall', {password: 's3cret', tags: 'monitoring,policymaker'})
  const link = createToolLink('rabbitmqadmin')
  const list = (...args: string[]) => runEverywhere(['list', ...args], {link})
  const incomplete = {exitCode: 3, stderr: expect.stringContaining(`'${vhost}'`)}
  const complete = {exitCode: 0, stderr: ''}
  const filtered = ['queues', 'exchanges', 'bindings', 'parameters', 'policies', 'operator_policies']
  for (const noun of filtered) expect(await list(noun), noun).toMatchObject(incomplete)
  expect((await list('exchanges')).stdout).toContain('amq.direct')
  expect(await list('policies', '-V', vhost)).toMatchObject(incomplete)
  for (const noun of filtered) expect(await list(noun, '-V', '/'), noun).toMatchObject(complete)
  for (const noun of ['consumers', 'connections', 'vhosts', 'vhost_limits'])
    expect(await list(noun), noun).toMatchObject(complete)

  for (const {name} of await send('GET', '/vhosts'))
    await send('PUT', `/permissions/${encodeURIComponent(name)}/oncall`, noRights)
  for (const noun of filtered) expect(await list(noun), noun).toMatchObject(complete)
})

it('the cure for a monitoring user names the broker, but not the login, so that an administrator can run it', async () => {
  await send('PUT', '/users/oncall', {password: 's3cret', tags: 'monitoring'})
  const run = (...args: string[]) =>
    runEverywhere([...args, '--url', broker.url, '--username', 'oncall', '--password', 's3cret'])
  const findCommand = async (...args: string[]) => /run: (rmqctl .*)/.exec((await run(...args)).stderr)?.[1] ?? ''
  const {findings} = JSON.parse((await run('doctor', '--json')).stdout)
  const commands = [
    findings.find(({command}: {command?: string}) => command?.includes(vhost)).command,
    await findCommand('list_queues', '-p', vhost),
    await findCommand('list_queues', '--all-vhosts', '--where', `vhost=${vhost}`),
  ]
  for (const command of commands) {
    expect(command).toContain(`--url ${broker.url}`)
    await runSuggestion(broker, {command})
    expect(await listEntries()).toHaveLength(1)
    await send('DELETE', entryPath)
  }
})
