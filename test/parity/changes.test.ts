import {createHash} from 'node:crypto'

import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {compareChanges, compareOutcomes, type ParityCase} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {clearState, namePrefix, snapshotState} from '../helpers/live/state.ts'
import {runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const isOld = inject('version') === '3.10.8'

const user = `${namePrefix} ä/b "c"`
const vhost = `${namePrefix} v/ä "1"`
const [nobody, nowhere] = [`${namePrefix}_nobody`, `${namePrefix}_nowhere`]

/** Creates the state that each command line starts from: a user with password and tags, a virtual host, and permissions. */
async function prepare() {
  // Creating a virtual host is slow, and the requests below restore this one.
  await clearState(broker, [vhost])
  const [u, v] = [user, vhost].map(encodeURIComponent)
  await callApi(broker, 'PUT', `/users/${u}`, {password: 's3cret', tags: 'monitoring,custom tag'})
  await callApi(broker, 'PUT', `/users/${namePrefix}_nopassword`, {password_hash: '', tags: ''})
  await callApi(broker, 'PUT', `/vhosts/${v}`, {description: 'kept', tags: 'one,two'})
  await callApi(broker, 'DELETE', `/permissions/${v}/guest`)
  await callApi(broker, 'PUT', `/permissions/${v}/${u}`, {configure: '^c', write: '^w', read: '^r'})
}

afterAll(() => clearState(broker))

const salt = Buffer.from('salt')
const hash = Buffer.concat([salt, createHash('sha256').update(salt).update('s3cret').digest()]).toString('base64')

const json = ['--formatter', 'json']

const cases: ParityCase[] = [
  {args: ['add_vhost', `${namePrefix}_v`]},
  {args: ['add_vhost', `${namePrefix}_v`, '-q']},
  {args: ['add_vhost', `${namePrefix}_v`, ...json]},
  {args: ['add_vhost', `${namePrefix}_v`, '--dry-run']},
  {args: ['add_vhost', `${namePrefix}_v`, '--description', 'ä "b"', '--tags', 'a,b c']},
  {args: ['-d', 'short', 'add_vhost', `${namePrefix}_v`]},
  {args: ['add_vhost', `${namePrefix}_v`, '--default-queue-type', 'quorum', '--tags', ' x , y ']},
  {args: ['add_vhost', `${namePrefix} ä/b "c"\t%2F`]},
  {args: ['add_vhost', vhost, '--description', 'not taken']},
  {
    args: ['add_vhost', `${namePrefix}_v`, '--default-queue-type', 'bogus'],
    differs: {
      reason: 'rmqctl validates the input before printing the banner, as 4.3 does',
      on: ['3.10.8', '3.12.13', '3.13.7', '4.0.5', '4.1.3', '4.2.5'],
      exitCode: 65,
      stdout: '',
      stderr: /Default queue type must be one of/,
    },
  },
  {args: ['delete_vhost', vhost]},
  {args: ['delete_vhost', vhost, ...json]},
  {args: ['delete_vhost', vhost, '-s']},
  {args: ['delete_vhost', nowhere]},
  {args: ['delete_vhost', nowhere, ...json]},

  {args: ['add_user', `${namePrefix}_u`, 's3cret']},
  {args: ['add_user', `${namePrefix}_u`, 's3cret ä "b"', '-q']},
  {args: ['add_user', `${namePrefix}_u`, 's3cret', '-s']},
  {args: ['add_user', `${namePrefix}_u`, 's3cret', ...json]},
  {args: ['add_user', `${namePrefix}_u`, 's3cret', '--formatter', 'table']},
  {args: ['add_user', `${namePrefix}_u`, 's3cret', '--dry-run']},
  {args: ['add_user', `${namePrefix}_u`, '']},
  {args: ['add_user', '--', `${namePrefix}_u`, '-s3cret']},
  {args: ['add_user', `${namePrefix} tab\t"ä"`, 's3cret']},
  {args: ['add_user', `${namePrefix}_u`], stdin: 's3cret\nmore\n'},
  {args: ['add_user', `${namePrefix}_u`], stdin: '  hunter2 \t\r\n'},
  {args: ['add_user', `${namePrefix}_u`], stdin: '\n'},
  {args: ['add_user', `${namePrefix}_u`], stdin: ''},
  {args: ['add_user', user, 'new s3cret']},
  {args: ['add_user', '']},
  ...(isOld ? [] : [{args: ['add_user', `${namePrefix}_u`, hash, '--pre-hashed-password']}]),
  {args: ['delete_user', user]},
  {args: ['delete_user', user, '-q']},
  {args: ['delete_user', user, ...json]},
  {args: ['delete_user', nobody]},
  ...(isOld ? [] : [{args: ['delete_user', nobody, ...json]}]),
  {args: ['change_password', user, 'new s3cret']},
  {args: ['change_password', user, '']},
  {args: ['change_password', user], stdin: 'new s3cret\n'},
  {args: ['change_password', user], stdin: ''},
  {args: ['change_password', `${namePrefix}_nopassword`, 's3cret']},
  {args: ['change_password', nobody, 's3cret']},
  {args: ['clear_password', user]},
  {args: ['clear_password', user, ...json]},
  {args: ['clear_password', nobody]},
  {args: ['set_user_tags', user, 'administrator', 'x']},
  {args: ['set_user_tags', user]},
  {args: ['set_user_tags', user, 'a,b', 'c d', '"']},
  {args: ['set_user_tags', `${namePrefix}_nopassword`, 'management', ...json]},
  {args: ['set_user_tags', nobody, 'x']},
  {args: ['authenticate_user', user, 's3cret']},
  {args: ['authenticate_user', user, 's3cret', ...json]},
  {args: ['authenticate_user', user], stdin: 's3cret\n'},
  {args: ['authenticate_user', user], stdin: ''},
  {args: ['authenticate_user', `${namePrefix}_nopassword`, 'wrong hunter2']},
  ...(isOld ? [] : [{args: ['authenticate_user', user, 'wrong hunter2']}]),
  {args: ['authenticate_user', `${namePrefix}_nopassword`, '']},
  {args: ['authenticate_user', 'guest', '', ...json]},
  ...(isOld ? [] : [{args: ['authenticate_user', user, '']}]),
  {args: ['authenticate_user', nobody, '', '-q']},
  {args: ['authenticate_user', 'guest'], stdin: '\n'},
  {args: ['authenticate_user', nobody, 's3cret', ...json]},

  {args: ['set_permissions', '-p', vhost, user, '^ä\\d', '', '.*']},
  {args: ['set_permissions', `--vhost=${vhost}`, 'guest', '.*', '.*', '.*', ...json]},
  {args: ['set_permissions', '-q', '-p', vhost, 'guest', '-x', '- y', '-5']},
  {args: ['set_permissions', '-q', '-p', vhost, 'guest', '--', '-x', '--y', '-5']},
  {args: ['set_permissions', '-p', vhost, nobody, '.*', '.*', '.*']},
  {args: ['set_permissions', '-p', nowhere, user, '.*', '.*', '.*']},
  {args: ['set_permissions', '-p', nowhere, nobody, '.*', '.*', '.*']},
  {args: ['set_permissions', '-p', nowhere, user, '.*', '.*', '.*', ...json]},
  {args: ['set_permissions', '-p', vhost, user, '[', '.*', '.*']},
  {args: ['set_permissions', '-p', vhost, user, '.*', '("\\d\'', '.*']},
  {args: ['set_permissions', '-p', vhost, user, '.*', '.*', '(é日']},
  {args: ['set_permissions', '-p', vhost, user, '.*', '.*', `(\t#{x}\n`]},
  {args: ['set_permissions', '-p', vhost, user, '.*', '.*', `${'ä'.repeat(20)}[`, ...json]},
  {args: ['clear_permissions', '-p', vhost, user]},
  {args: ['clear_permissions', '-p', vhost, user, ...json]},
  {args: ['clear_permissions', '-p', vhost, 'guest']},
  {args: ['clear_permissions', '-p', vhost, nobody]},
  {args: ['clear_permissions', '-p', nowhere, user]},
  {args: ['clear_permissions', '-p', nowhere, nobody]},
]

/** From 3.13.7 on, the script decides by the number of arguments, including options, whether the tool needs stdin. */
const quietWithInput: ParityCase[] = [
  {args: ['add_user', `${namePrefix}_u`, '-q'], stdin: 's3cret'},
  {args: ['authenticate_user', user, '-q'], stdin: 's3cret\n'},
]

describe('side by side: changes', () => {
  const state = () => snapshotState(broker)
  compareChanges(broker, {prepare, state}, isOld ? [...cases, ...quietWithInput] : cases)
})

describe('tags that the API would change', () => {
  beforeAll(prepare)

  const trimmed = "Error: the management API would trim the tag ' x': use another tag.\n"
  const garbled = "Error: the management API of this version would corrupt the tag 'ä': use another tag.\n"
  for (const [args, stderr] of [
    [['set_user_tags', user, 'a', ' x'], trimmed],
    [['set_user_tags', user, 'ä'], "Error: the management API would corrupt the tag 'ä': use another tag.\n"],
    ...(isOld ? [[['add_vhost', `${namePrefix}_v`, '--tags', 'a, ä'], garbled] as const] : []),
  ] as const) {
    it(`refuses ${args.join(' ')}`, async () => {
      const before = await snapshotState(broker)
      expect(await runRmqctl(broker, ['-q', ...args])).toEqual({exitCode: 65, stdout: '', stderr})
      expect(await snapshotState(broker)).toEqual(before)
    })
  }

  it('has a reason to refuse a non-ASCII tag of a user', async () => {
    const path = `/users/${namePrefix}_nopassword`
    await callApi(broker, 'PUT', path, {password_hash: '', tags: 'Å'})
    const {body} = await callApi(broker, 'GET', path)
    await callApi(broker, 'PUT', path, {password_hash: '', tags: ''})
    // 4.4 cuts the character in half, and then cannot list the user.
    expect(body?.tags).toEqual(isVersionAtLeast('4.4') ? undefined : ['Ã\x85'])
  })

  it('refuses to change the password of a user who has such a tag', async () => {
    await runRabbitmqctl(broker, ['set_user_tags', user, ' x'])
    const before = await snapshotState(broker)
    expect(await runRmqctl(broker, ['-q', 'change_password', user, 'new s3cret'])).toMatchObject({
      exitCode: 65,
      stderr: trimmed,
    })
    expect(await snapshotState(broker)).toEqual(before)
  })
})

describe.runIf(!isOld)('commands that wait forever or crash in rabbitmqctl', () => {
  beforeAll(prepare)

  for (const {args, stdin = ''} of quietWithInput) {
    it(`reads stdin: ${args.join(' ')}`, async () => {
      expect(await runRmqctl(broker, args, {stdin})).toMatchObject({exitCode: 0, stderr: ''})
    })
  }
})

/** Invalid command lines, of which only the error is compared. */
const wrong = [
  ['authenticate_user'],
  ['change_password'],
  ['set_permissions', 'a', 'b', 'c'],
  ['list_users', '--', '--help'],
  ['list_queues', 'nosuch'],
  ['list_queues', 'name', 'aaa,zzz', 'messages'],
  // 4.x names the columns in the order of the command line. rmqctl cannot know the version before it queries a broker.
  ...(isOld ? [['list_queues', 'name', 'zzz,aaa', 'messages']] : []),
  ['list_vhosts', '-5'],
  ['list_queues', '--bogus', 'value', '-x', 'y', '-t', 'abc'],
  ['list_queues', '--bogus=1', '--quiet=maybe', '--no-vhost'],
  ['list_queues', '-pcrit'],
  ['list_queues', '-p'],
  ['list_queues', '--formatter'],
  ['list_queues', '--formatter', 'csv', '--no-table-headers'],
  ['delete_user', 'x', '--pad-to-header'],
  ['delete_user', 'x', '--vhost'],
  ['list_queue'],
  ['lst_users', 'x'],
  ['delete_vhosts', '--help'],
  ['help', 'list_queue'],
  ['help', 'zzzzz'],
  ['help', 'a', 'b'],
  ['help', ''],
  ['help', '--list-commands', ''],
  ['help', '', 'x'],
  ['help', ' '],
  [' list_users'],
  ...['', 'a b@localhost', 'a@b c', 'ä@localhost', 'a.b', 'rabbit@localhost ', "a'b@localhost", '@a b'].flatMap(
    (node) => [
      ['list_users', '-n', node],
      [`--node=${node}`, 'add_vhost', `${namePrefix}_v`, '--formatter', 'json'],
    ],
  ),
  ['list_users', '-n', '-x'],
]

/** Command lines with output that differs between any two tools. */
const loose = [
  [],
  ['-n', 'x', '--help'],
  ['-?'],
  ['--version', '-q'],
  ['zzzzz'],
  ['list_users', '--help'],
  ['--help'],
  ['help'],
]

describe('side by side: usage errors', () =>
  compareOutcomes(
    broker,
    wrong.map((args) => ({args})),
  ))

describe('side by side: the same stream and exit code', () =>
  compareOutcomes(
    broker,
    loose.map((args) => ({args, normalize: (text) => text && 'something'})),
  ))
