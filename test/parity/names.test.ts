// @versions 3.10.8 4.2.5 4.3

import {afterEach, beforeEach, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {diffRows, noDifference, runRabbitmqctl, runRmqctl, toSortedRows} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'
import {generateAdversarialNames} from '../helpers/names.ts'

const vhost = 'names ä/b'
const segment = encodeURIComponent(vhost)

/** A kind of object, with ways to create, list and delete it. */
interface Kind {
  description: string
  count: number
  /** the rmqctl command that creates one; without it, the API does */
  add?: (name: string) => string[]
  /** definitions that create many, for objects without a command */
  define?: (names: string[]) => object
  list: string[]
  /** the field that has the name, both in the list and in the API */
  member: string
  /** the path that lists the names */
  path: string
  remove?: (name: string) => string[]
}

const kinds: Kind[] = [
  {
    // The broker is slow at creating virtual hosts.
    description: 'virtual hosts',
    count: 60,
    add: (name) => ['add_vhost', '-q', '--', name],
    list: ['list_vhosts', 'name'],
    member: 'name',
    path: '/vhosts?columns=name',
    remove: (name) => ['delete_vhost', '-q', '--', name],
  },
  {
    description: 'users',
    count: 340,
    add: (name) => ['add_user', '-q', '--', name, 's3cret'],
    list: ['list_users'],
    member: 'user',
    path: '/users?columns=name',
    remove: (name) => ['delete_user', '-q', '--', name],
  },
  {
    description: 'policies',
    count: 300,
    add: (name) => ['set_policy', '-q', '-p', vhost, '--', name, '^none$', '{"max-length":7}'],
    list: ['list_policies', '-p', vhost],
    member: 'name',
    path: `/policies/${segment}?columns=name`,
    remove: (name) => ['clear_policy', '-q', '-p', vhost, '--', name],
  },
  {
    description: 'queues',
    count: 150,
    define: (names) => ({
      queues: names.map((name) => ({vhost, name, durable: true, auto_delete: false, arguments: {}})),
    }),
    list: ['list_queues', '-p', vhost, 'name'],
    member: 'name',
    path: `/queues/${segment}?columns=name&disable_stats=true`,
    remove: (name) => ['delete_queue', '-q', '-p', vhost, '--', name],
  },
  {
    description: 'exchanges',
    count: 150,
    define: (names) => ({
      exchanges: names.map((name) => ({
        vhost,
        name,
        type: 'topic',
        durable: true,
        auto_delete: false,
        internal: false,
        arguments: {},
      })),
    }),
    list: ['list_exchanges', '-p', vhost, 'name'],
    member: 'name',
    path: `/exchanges/${segment}?columns=name`,
  },
]

/** These names cannot be sent in a path. */
const refused = ['', '.', '..']
const hasNewline = (name: string) => /[\r\n]/.test(name)

/** The JSON of 3.10.8 and 4.0.5 reverses the digits in the escape of a control character: U+0001 is `\u1000` there. */
const toRabbitmqctlJson = (name: string) => (isVersionAtLeast('4.3') ? name : name.replace(/\p{Cc}/gu, reverseEscape))

function reverseEscape(control: string): string {
  if (control > '\x1f' || '\b\t\n\f\r'.includes(control)) return control
  const digits = control.charCodeAt(0).toString(16).padStart(4, '0')
  return String.fromCharCode(Number.parseInt([...digits].reverse().join(''), 16))
}

async function namesIn({path}: Kind): Promise<string[]> {
  const {body} = await callApi(broker, 'GET', path)
  return body.map(({name}: {name: string}) => name)
}

async function state(): Promise<string[]> {
  const {body} = await callApi(broker, 'GET', '/definitions')
  const sections = Object.entries(body).filter(([, objects]) => Array.isArray(objects)) as [string, object[]][]
  return sections.flatMap(([section, objects]) => objects.map((each) => `${section} ${JSON.stringify(each)}`)).sort()
}

const succeeded = {exitCode: 0, stderr: ''}

async function change(line: string[], expected: object = succeeded) {
  expect(await runRmqctl(broker, line), JSON.stringify(line)).toMatchObject(expected)
}

describe.each(kinds)('adversarial names of $description', (kind) => {
  let before: string[]
  let others: string[]
  beforeEach(async () => {
    await callApi(broker, 'PUT', `/vhosts/${segment}`, {})
    const grant = {configure: '.*', write: '.*', read: '.*'}
    await callApi(broker, 'PUT', `/permissions/${segment}/${broker.username}`, grant)
    before = await state()
    others = await namesIn(kind)
  })
  afterEach(async () => {
    await callApi(broker, 'DELETE', `/vhosts/${segment}`)
    const [collection] = kind.path.split('?')
    if (kind.path.includes(segment)) return
    for (const name of await namesIn(kind))
      if (!others.includes(name)) await callApi(broker, 'DELETE', `${collection}/${encodeURIComponent(name)}`)
  })

  it(`keep every character when written and read back, ${kind.count} of them`, async () => {
    const {add, define, remove, list, member, count} = kind
    // An argument cannot contain NUL, and the broker reserves names that begin with amq.
    const isAllowed = (name: string) =>
      ![...refused, ...others].includes(name) &&
      !(remove && name.includes('\0')) &&
      !(define && name.startsWith('amq.'))
    const names = await generateAdversarialNames(count, kinds.indexOf(kind), isAllowed)
    expect(names).toHaveLength(count)

    if (define) await callApi(broker, 'POST', '/definitions', define(names))
    for (const name of add ? names : []) await change((add as (name: string) => string[])(name))
    const all = [...others, ...names].sort()
    expect((await namesIn(kind)).sort()).toEqual(all)
    const full = await state()
    expect(diffRows(before, full).onlyActual, 'existing objects').toEqual([])
    expect(full).toHaveLength(before.length + names.length)

    const inJson = async (tool: typeof runRmqctl | typeof runRabbitmqctl): Promise<string[]> => {
      const {stdout} = await tool(broker, ['-q', ...list, '--formatter', 'json'])
      return JSON.parse(stdout)
        .map((row: Record<string, string>) => row[member])
        .sort()
    }
    expect(await inJson(runRmqctl)).toEqual(all)
    expect(await inJson(runRabbitmqctl)).toEqual(all.map(toRabbitmqctlJson).sort())
    const [rmqctlOutcome, rabbitmqctlOutcome] = [
      await runRmqctl(broker, ['-q', ...list]),
      await runRabbitmqctl(broker, ['-q', ...list]),
    ]
    expect(diffRows(toSortedRows(rmqctlOutcome.stdout), toSortedRows(rabbitmqctlOutcome.stdout))).toEqual(noDifference)

    const left = new Set(all)
    for (const name of remove ? names : []) {
      const isRefused = kind.description === 'queues' && hasNewline(name)
      await change((remove as (name: string) => string[])(name), isRefused ? {exitCode: 65} : succeeded)
      if (!isRefused) left.delete(name)
      expect((await namesIn(kind)).sort()).toEqual([...left].sort())
    }
    const rest = diffRows(before, await state())
    expect(rest.onlyActual).toEqual([])
    expect(rest.onlyExpected).toHaveLength(left.size - others.length)
  }, 300_000)

  it('are refused if they cannot be sent in a path, and change nothing', async () => {
    for (const name of refused)
      for (const command of [kind.add, kind.remove]) if (command) await change(command(name), {exitCode: 65})
    expect(await state()).toEqual(before)
  })
})
