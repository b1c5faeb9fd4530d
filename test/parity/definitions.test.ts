import {spawnSync} from 'node:child_process'
import {chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, beforeAll, beforeEach, describe, expect, inject, it} from 'vitest'
import {callApi} from '../helpers/broker/api.ts'
import {type StartedBroker, startBroker} from '../helpers/broker/index.ts'
import {compareOutcomes} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {omitUndefinedQueueTypes} from '../helpers/live/state.ts'
import {createToolLink, normalizeStderr, recordDifference, runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const version = inject('version')
const isOld = version === '3.10.8'
/** Up to 4.0 rabbitmqctl writes pairs instead of maps, and omits internal exchanges. */
const isLossy = isOld || version === '4.0.5'

const directory = mkdtempSync(join(tmpdir(), 'definitions-'))
afterAll(() => rmSync(directory, {recursive: true}))
const file = join(directory, 'defs ä.json')

let dedicatedBroker: StartedBroker
beforeAll(async () => {
  dedicatedBroker = await startBroker({version})
})
afterAll(() => dedicatedBroker?.stop())

const vhost = 'def a/ä "b"'
const segment = encodeURIComponent(vhost)
const user = 'def ü'

/** Creates one object of every kind. */
async function populate() {
  const put = async (path: string, body: unknown) => {
    const {status} = await callApi(dedicatedBroker, path.startsWith('/bindings') ? 'POST' : 'PUT', path, body)
    expect(`${path} ${status}`).toMatch(/ 20[14]$/)
  }
  const type = {default_queue_type: 'quorum', defaultqueuetype: 'quorum'}
  await put(`/vhosts/${segment}`, {description: 'd ä', tags: 'a,b', ...type})
  await put('/vhosts/def-plain', {})
  await put(`/users/${encodeURIComponent(user)}`, {password: 's3cret', tags: 'management,monitoring'})
  await put('/users/def-none', {password_hash: '', tags: ''})
  await put(`/permissions/${segment}/${encodeURIComponent(user)}`, {configure: '.*', write: '', read: '^x'})
  await put(`/permissions/${segment}/guest`, {configure: '.*', write: '.*', read: '.*'})
  await put(`/topic-permissions/${segment}/${encodeURIComponent(user)}`, {exchange: 'amq.topic', write: '', read: '^x'})
  await put(`/vhost-limits/${segment}/max-queues`, {value: 100})
  await put(`/user-limits/${encodeURIComponent(user)}/max-channels`, {value: 5})
  await put(`/parameters/federation-upstream/${segment}/up`, {value: {uri: 'amqp://h', expires: 5}})
  await put(`/operator-policies/${segment}/op`, {pattern: 'y', definition: {'max-length': 3}, 'apply-to': 'queues'})
  await put(`/policies/${segment}/po`, {pattern: 'y', definition: {'max-length': 3}, priority: 5, 'apply-to': 'all'})
  const args = {'x-max-length': 5, 'x-queue-type': 'quorum'}
  await put(`/queues/${segment}/q1`, {durable: true, arguments: args})
  await put(`/queues/${segment}/${encodeURIComponent('q/ä "2"')}`, {durable: true})
  const hash = [1, {a: 1.5}, 'ä']
  await put(`/exchanges/${segment}/e1`, {type: 'topic', durable: true, arguments: {'alternate-exchange': 'x', hash}})
  await put(`/bindings/${segment}/e/e1/q/q1`, {routing_key: 'a.#', arguments: {x: 1}})
  await put('/global-parameters/def_list', {value: [{a: 1.5}, 'ä']})
}

/** Creates what rabbitmqctl loses up to 4.0. Later the API does not export internal exchanges either. */
async function populateMore() {
  await callApi(dedicatedBroker, 'PUT', '/global-parameters/def_map', {value: {b: {c: [1, 'ä']}, a: {}}})
  if (!isLossy) return
  await callApi(dedicatedBroker, 'PUT', `/exchanges/${segment}/inner`, {type: 'fanout', internal: true})
  await callApi(dedicatedBroker, 'POST', `/bindings/${segment}/e/e1/e/inner`, {routing_key: 'z'})
}

async function wipe() {
  for (const name of [vhost, 'def-plain', 'def-new'])
    await callApi(dedicatedBroker, 'DELETE', `/vhosts/${encodeURIComponent(name)}`)
  for (const name of [user, 'def-none']) await callApi(dedicatedBroker, 'DELETE', `/users/${encodeURIComponent(name)}`)
  for (const name of ['def_list', 'def_map', 'def_null'])
    await callApi(dedicatedBroker, 'DELETE', `/global-parameters/${name}`)
}

const byText = (a: unknown, b: unknown) => (textOf(a) < textOf(b) ? -1 : 1)

/** Returns JSON with sorted keys. */
const textOf = (value: unknown) =>
  JSON.stringify(value, (_, item) =>
    item && typeof item === 'object' && !Array.isArray(item) ? Object.fromEntries(Object.entries(item).sort()) : item,
  )

async function state() {
  const {body: definitions} = await callApi(dedicatedBroker, 'GET', '/definitions')
  const vhosts = omitUndefinedQueueTypes((await callApi(dedicatedBroker, 'GET', '/vhosts')).body)
  const categories = Object.entries(definitions).filter(([name, items]) => name !== 'vhosts' && Array.isArray(items))
  return {
    ...Object.fromEntries(categories.map(([name, items]) => [name, (items as unknown[]).sort(byText)])),
    vhosts: vhosts.map(({name, metadata}: {name: string; metadata: object}) => ({name, metadata})).sort(byText),
  }
}

/** Both tools import the same file. From a pipe, rabbitmqctl 4.0.5 would read forever. */
function imported(tool: typeof runRmqctl, definitions: object, ...extra: string[]) {
  writeFileSync(file, JSON.stringify(definitions))
  return tool(dedicatedBroker, ['import_definitions', file, ...extra])
}

const tools = {rmqctl: runRmqctl, rabbitmqctl: runRabbitmqctl}
type Tool = keyof typeof tools

async function moveDefinitions(exporter: Tool, importer: Tool) {
  rmSync(file, {force: true})
  expect(await tools[exporter](dedicatedBroker, ['export_definitions', '-q', file])).toMatchObject({
    exitCode: 0,
    stdout: '',
  })
  await wipe()
  const outcome = await tools[importer](dedicatedBroker, ['import_definitions', file])
  expect(outcome).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('Successfully started definition import'),
  })
}

describe('definitions', () => {
  beforeEach(async () => {
    await wipe()
    await populate()
  })

  for (const [exporter, importer] of [
    ['rmqctl', 'rabbitmqctl'],
    ['rabbitmqctl', 'rmqctl'],
    ['rmqctl', 'rmqctl'],
  ] as const) {
    it(`keep all objects, exported by ${exporter} and imported by ${importer}`, async () => {
      const before = await state()
      expect(before.vhosts).toHaveLength(3)
      await moveDefinitions(exporter, importer)
      expect(await state()).toEqual(before)
    })
  }

  for (const importer of ['rmqctl', 'rabbitmqctl'] as const) {
    it(`keep what rabbitmqctl loses, exported by rmqctl and imported by ${importer}`, async () => {
      await populateMore()
      // rabbitmqctl reads null as the word "null".
      if (importer === 'rmqctl') await callApi(dedicatedBroker, 'PUT', '/global-parameters/def_null', {value: [null]})
      const before = await state()
      await moveDefinitions('rmqctl', importer)
      expect(await state()).toEqual(before)
    })
  }

  it('are exported in the format of rabbitmqctl', async () => {
    const [rmqctlOutcome, rabbitmqctlOutcome] = [
      await runRmqctl(dedicatedBroker, ['export_definitions', '-']),
      await runRabbitmqctl(dedicatedBroker, ['export_definitions', '-']),
    ].map(({stdout}) => JSON.parse(stdout) as Record<string, Record<string, unknown>[]>) as [Defs, Defs]
    expect(Object.keys(rmqctlOutcome).sort()).toEqual(Object.keys(rabbitmqctlOutcome).sort())
    if (isLossy) recordDifference('rabbitmqctl exports limits and operator policies as lists of pairs')
    if (version === '4.2.5') {
      recordDifference('rabbitmqctl 4.2 exports the built-in exchange amq.rabbitmq.log')
      const exchanges = rabbitmqctlOutcome.exchanges as {name: string}[]
      rabbitmqctlOutcome.exchanges = exchanges.filter(({name}) => name !== 'amq.rabbitmq.log')
      expect(rabbitmqctlOutcome.exchanges).toHaveLength(exchanges.length - 1)
    }
    for (const category of Object.keys(rmqctlOutcome)) {
      const expected = omitUndefinedQueueTypes(rabbitmqctlOutcome[category])
      expect(comparable(rmqctlOutcome[category], category)).toEqual(comparable(expected, category))
    }
  })

  type Defs = Record<string, unknown>
  /** Removes differences of form, and data that the API of 4.0.5 adds to every virtual host. */
  function comparable(items: unknown, category: string): unknown {
    if (!Array.isArray(items)) return items
    return items
      .map(({internal: _, limits, default_queue_type, metadata, value, ...item}) => ({
        ...item,
        ...(category === 'users' && {limits}),
        ...(category === 'vhosts' && {limits: Array.isArray(limits) ? Object.fromEntries(limits) : limits}),
        ...(metadata && {metadata: isLossy && !isOld ? {...metadata, default_queue_type: ''} : metadata}),
        ...(value !== undefined && {value: item.component === 'operator_policy' ? flat(value) : value}),
      }))
      .sort(byText)
  }
  const flat = ({definition, ...policy}: {definition: object}) => ({
    ...policy,
    definition: Array.isArray(definition) ? Object.fromEntries(definition) : definition,
  })

  for (const importer of ['rmqctl', 'rabbitmqctl'] as const) {
    it(`of one virtual host, exported with -p, can be imported by ${importer}`, async () => {
      const before: Record<string, unknown> = await state()
      const everything = await runRmqctl(dedicatedBroker, ['export_definitions', '-'])
      await runRmqctl(dedicatedBroker, ['export_definitions', '-q', '-p', vhost, file])
      recordDifference('rabbitmqctl exports everything, including password hashes')
      expect(
        JSON.parse((await runRabbitmqctl(dedicatedBroker, ['export_definitions', '-p', vhost, '-'])).stdout).users,
      ).not.toEqual([])
      expect(readFileSync(file, 'utf8')).not.toContain('password_hash')
      await callApi(dedicatedBroker, 'DELETE', `/vhosts/${segment}`)
      await tools[importer](dedicatedBroker, ['import_definitions', file])
      const after: Record<string, unknown> = await state()
      for (const category of ['queues', 'exchanges', 'bindings', 'policies', 'parameters', 'vhosts', 'users'] as const)
        expect(after[category]).toEqual(before[category])
      // Import the same virtual host from a file with all of them.
      await callApi(dedicatedBroker, 'DELETE', `/vhosts/${segment}`)
      writeFileSync(file, everything.stdout)
      expect(await runRmqctl(dedicatedBroker, ['import_definitions', '-q', '-p', vhost, file])).toMatchObject({
        exitCode: 0,
      })
      expect(await state()).toEqual(after)
    })
  }

  it('leave the old file unchanged if the new one cannot be written', async () => {
    writeFileSync(file, 'old')
    chmodSync(file, 0o640)
    const limited = ['-c', 'ulimit -f 0; exec "$@"', 'sh', process.execPath, createToolLink('rabbitmqctl')]
    const env = {PATH: process.env.PATH, XDG_CONFIG_HOME: '/nonexistent', RMQCTL_URL: dedicatedBroker.url}
    const {status, stderr} = spawnSync('sh', [...limited, 'export_definitions', '-q', file], {env, encoding: 'utf8'})
    expect({status, stderr}).toEqual({status: 65, stderr: `Error:\nCould not write to file ${file}: efbig\n`})
    expect([readFileSync(file, 'utf8'), statSync(file).mode & 0o777]).toEqual(['old', 0o640])
    expect(readdirSync(directory).filter((name) => name.startsWith('.'))).toEqual([])
  })

  it('are byte-identical if nothing has changed, in a file that keeps its mode', async () => {
    const {stdout} = await runRmqctl(dedicatedBroker, ['export_definitions', '-'])
    writeFileSync(file, 'old')
    chmodSync(file, 0o640)
    expect(await runRmqctl(dedicatedBroker, ['export_definitions', file])).toEqual({
      exitCode: 0,
      stdout: `Exporting definitions in JSON to a file at "${file}" ...\n`,
      stderr: '',
    })
    expect(readFileSync(file, 'utf8')).toBe(stdout)
    expect(statSync(file).mode & 0o777).toBe(0o640)
    rmSync(file)
    await runRmqctl(dedicatedBroker, ['export_definitions', file])
    expect(statSync(file).mode & 0o777).toBe(0o600)
  })

  it('are read from standard input', async () => {
    const {stdout: stdin} = await runRmqctl(dedicatedBroker, ['export_definitions', '-'])
    const before = await state()
    await wipe()
    const rmqctlOutcome = await runRmqctl(dedicatedBroker, ['import_definitions'], {stdin})
    expect(await state()).toEqual(before)
    expect(rmqctlOutcome).toMatchObject({exitCode: 0, stderr: ''})
    expect(rmqctlOutcome.stdout).toMatch(
      /^Importing definitions in JSON from standard input \.\.\.\nSuccessfully started/,
    )
    if (isOld) expect(rmqctlOutcome).toEqual(await runRabbitmqctl(dedicatedBroker, ['import_definitions'], {stdin}))
  })

  it('are skipped if the broker has them, which rabbitmqctl never does', async () => {
    await runRmqctl(dedicatedBroker, ['export_definitions', file])
    const skip = ['import_definitions', '--skip-if-unchanged', file]
    const banner = `Importing definitions in JSON from a file at "${file}" ...\n`
    expect(await runRmqctl(dedicatedBroker, skip)).toEqual({exitCode: 0, stdout: banner, stderr: ''})
    const unchanged = await runRmqctl(dedicatedBroker, skip, {link: createToolLink('rmqctl')})
    expect(unchanged).toMatchObject({exitCode: 0, stdout: banner})
    expect(unchanged.stderr).toContain('nothing was imported')
    await callApi(dedicatedBroker, 'DELETE', `/queues/${segment}/q1`)
    const changed = await runRmqctl(dedicatedBroker, skip)
    expect(changed).toMatchObject({exitCode: 0, stderr: '', stdout: expect.stringContaining('Successfully')})
    expect((await callApi(dedicatedBroker, 'GET', `/queues/${segment}/q1`)).status).toBe(200)
    recordDifference('rabbitmqctl ignores the option and always imports')
    expect((await runRabbitmqctl(dedicatedBroker, skip)).stdout).toContain('Successfully')
  })

  it('give the importer no permissions on new virtual hosts', async () => {
    for (const tool of [runRabbitmqctl, runRmqctl]) {
      expect(await imported(tool, {vhosts: [{name: 'def-new'}]}, '-q')).toMatchObject({exitCode: 0, stdout: ''})
      expect((await callApi(dedicatedBroker, 'GET', '/vhosts/def-new/permissions')).body).toEqual([])
      await callApi(dedicatedBroker, 'DELETE', '/vhosts/def-new')
    }
  })

  const withMissingVhost = {queues: [{name: 'x', vhost: 'def none', durable: true, auto_delete: false}]}

  /** Later versions notice a missing virtual host only during the import. */
  const checksVhostsFirst = !isVersionAtLeast('3.13')

  it('are partly imported if one fails, and the error reports it', async () => {
    const bad = {name: 'x', vhost: '/', pattern: '(', definition: {'max-length': 1}}
    const partly = 'Some of the definitions may have been imported.\n'
    recordDifference('rmqctl warns about a partial import')
    for (const definitions of [
      {vhosts: [{name: 'def-new'}], policies: [bad]},
      ...(checksVhostsFirst ? [] : [withMissingVhost]),
    ]) {
      const rmqctlOutcome = await imported(runRmqctl, definitions)
      if ('vhosts' in definitions)
        expect((await callApi(dedicatedBroker, 'GET', '/vhosts/def-new/permissions')).body).toEqual([])
      const rabbitmqctlOutcome = await imported(runRabbitmqctl, definitions)
      expect(rmqctlOutcome.stderr.endsWith(`\n${partly}`)).toBe(true)
      // 4.0.5 prints the reason as an Erlang term.
      const stderr = normalizeStderr(rabbitmqctlOutcome.stderr).replace(/<<(".*")>>/, (_, text) => JSON.parse(text))
      expect({...rmqctlOutcome, stderr: rmqctlOutcome.stderr.replace(partly, '')}).toEqual({
        ...rabbitmqctlOutcome,
        stderr,
      })
    }
  })

  it.runIf(checksVhostsFirst)('cause an error that names a missing virtual host', async () => {
    const rmqctlOutcome = await imported(runRmqctl, withMissingVhost)
    const rabbitmqctlOutcome = await imported(runRabbitmqctl, withMissingVhost)
    expect(rmqctlOutcome).toEqual({...rabbitmqctlOutcome, stderr: normalizeStderr(rabbitmqctlOutcome.stderr)})
  })

  it('print the result of an import and of an export as JSON', async () => {
    writeFileSync(file, '{}')
    for (const args of [
      ['import_definitions', file, '--formatter', 'json'],
      ['import_definitions', file, '-s'],
      ['import_definitions', file, '--format', 'JSON'],
    ]) {
      expect(await runRmqctl(dedicatedBroker, args)).toEqual(await runRabbitmqctl(dedicatedBroker, args))
    }
    const {stdout} = await runRmqctl(dedicatedBroker, ['export_definitions', '-', '--formatter', 'json'])
    const rabbitmqctlOutcome = await runRabbitmqctl(dedicatedBroker, ['export_definitions', '-', '--formatter', 'json'])
    const users = (text: string) => JSON.parse(JSON.parse(text).message).users.sort(byText)
    expect(users(stdout)).toEqual(users(rabbitmqctlOutcome.stdout))
    expect(stdout.endsWith('}')).toBe(rabbitmqctlOutcome.stdout.endsWith('}'))
  })
})

describe('files that cannot be used', () => {
  const missing = join(directory, 'none', 'x.json')
  const broken = join(directory, 'broken.json')
  const empty = join(directory, 'empty.json')
  const list = join(directory, 'list.json')
  writeFileSync(broken, '{"users": [{bad')
  writeFileSync(empty, '')
  writeFileSync(list, '[]')
  const parser = {
    reason: 'rabbitmqctl prints the invalid file, which may contain secrets',
    stderr: /^Error:\nFailed to deserialise input \(format: JSON\)/,
  }
  compareOutcomes(broker, [
    {args: ['export_definitions', missing]},
    {args: ['export_definitions', directory]},
    {args: ['export_definitions', `${directory}/`]},
    {args: ['export_definitions', join(directory, 'none/')]},
    {args: ['export_definitions', '']},
    {args: ['export_definitions', '', '--formatter', 'json']},
    {args: ['export_definitions', `${broken}/x`]},
    {args: ['export_definitions', file, '--format', '']},
    {args: ['export_definitions', '-', '--format', 'Json', '--dry-run']},
    {args: ['export_definitions', '/proc/x.json', '-q']},
    {args: ['export_definitions', file, '--format', 'bogus']},
    {args: ['export_definitions']},
    {args: ['export_definitions', 'a', 'b']},
    {args: ['export_definitions', file, '--dry-run']},
    {args: ['import_definitions', directory]},
    {args: ['import_definitions', empty]},
    {args: ['import_definitions', broken], differs: parser},
  ])

  // The usage line is that of the newest version.
  const unread = [[missing], [file, '--format', 'bogus'], ['-'], ['a', 'b']].map((argv) => [
    'import_definitions',
    ...argv,
  ])
  if (isVersionAtLeast('4.3'))
    compareOutcomes(
      broker,
      unread.map((args) => ({args})),
    )

  it('are named in the error of the import', async () => {
    for (const args of [...unread, ['import_definitions', list]]) {
      const {exitCode, stderr} = await runRmqctl(broker, args)
      expect(exitCode).toBeGreaterThan(0)
      expect(stderr).toMatch(/^Error.*/)
    }
  })

  it('are not exported with --format erlang', async () => {
    const target = join(directory, 'x.erl')
    for (const args of [
      ['export_definitions', target],
      ['import_definitions', list],
    ]) {
      const {exitCode, stderr} = await runRmqctl(broker, [...args, '--format', 'erlang'])
      expect(exitCode).toBe(69)
      expect(stderr).toContain('the management API supports definitions only as JSON')
    }
    expect(existsSync(target)).toBe(false)
  })
})
