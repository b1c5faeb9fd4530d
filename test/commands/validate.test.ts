import {mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, describe, expect, it} from 'vitest'

import {run} from '../helpers/run.ts'

const directory = mkdtempSync(join(tmpdir(), 'validate-'))
afterAll(() => rmSync(directory, {recursive: true}))

const write = (name: string, text: string) => {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}

describe('validate', () => {
  it('counts the objects of JSON, of YAML with several documents, and of a directory', async () => {
    mkdirSync(join(directory, 'all'))
    write('all/b.json', '{"queues": [{"name": "a", "vhost": "/"}]}')
    write('all/a.yaml', 'queues: [{name: b}]\n---\nqueues: [{name: c}]\n')
    write('all/notes.txt', 'queues: [{name: d}]')
    expect(await run('validate', join(directory, 'all'))).toEqual({
      exitCode: 0,
      stdout: 'The files are valid: 3 objects.\n',
      stderr: '',
    })
  })

  it.each(['validate', 'diff'])('rejects an invalid file in %s --dry-run', async (command) => {
    expect(await run(command, '--dry-run', write('dry.yaml', 'queues: 7'))).toMatchObject({exitCode: 65})
  })

  it.each([
    'parameters: [{component: policy, name: p, value: {}}]',
    'rmqctl: {absent: {parameters: [{component: policy, name: p}]}}',
  ])('rejects a policy that is written as a parameter: %s', async (text) => {
    expect(await run('validate', write('policy.yaml', text))).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining('a policy belongs under policies'),
    })
  })

  it('lists broken references, which are not an error', async () => {
    const file = write('refs.yaml', "users:\n  - name: a\n    password: '${env:NOBODY_SETS_THIS}'\n")
    expect(await run('validate', file)).toEqual({
      exitCode: 0,
      stdout: 'The files are valid: 1 object.\n',
      stderr: `Note: ${file}:3: the variable NOBODY_SETS_THIS is not set.\n`,
    })
  })

  it.each([
    ['queues: [{name: a, arguments: {x-max-lenght: 5}}]', 'x-max-lenght looks like x-max-length.'],
    ['queues: [{name: a}]\nbindings: [{source: amq.topic, destination: b}]', '"b", which is not in the files.'],
  ])('fails with --strict on a note: %j', async (text, note) => {
    const [file, stderr] = [write('note.yaml', text), expect.stringContaining(note)]
    expect(await run('validate', file)).toMatchObject({exitCode: 0, stderr})
    expect(await run('validate', '--strict', file)).toEqual({exitCode: 65, stdout: '', stderr})
  })

  it('needs the queue of a binding with --strict, but no shared exchange, if the files list none', async () => {
    const binding = 'bindings: [{source: events, destination: b}]'
    expect(await run('validate', write('a.yaml', binding))).toMatchObject({exitCode: 0, stderr: ''})
    expect(await run('validate', '--strict', write('a.yaml', binding))).toMatchObject({exitCode: 65})
    const file = write('b.yaml', `${binding}\nqueues: [{name: b}]`)
    expect(await run('validate', '--strict', file)).toMatchObject({exitCode: 0})
  })

  it('passes with --strict if there is no note', async () => {
    const file = write('strict.yaml', 'queues: [{name: a, arguments: {x-max-length: 5}}]')
    expect(await run('validate', '--strict', file)).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('replaces no references in an export, where a queue may have such a name', async () => {
    const file = write('export.json', '{"rabbitmq_version": "4.3.0", "queues": [{"name": "${env:X}", "vhost": "/"}]}')
    expect(await run('validate', file)).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('reads `no` and `on` as strings, as YAML 1.2 does', async () => {
    const file = write('words.yaml', 'queues: [{name: no}, {name: on}]')
    expect(await run('validate', file)).toMatchObject({exitCode: 0})
  })

  const mistakes: [text: string, error: string][] = [
    ['quues: []', ':1: quues (did you mean queues?) is unknown.'],
    ['queues:\n  - {name: a, durable: 5}', ':2: queue "a": durable must be true or false.'],
    ['queues:\n  - name: a\n    durabel: true', ':3: queue "a": durabel (did you mean durable?) is unknown.'],
    ['queues:\n  - {durable: true}', ':2: item 1 of queues has no name.'],
    ['queues:\n  - {name: a}\n  - {name: a, type: quorum}', ':3: queue "a" is also in FILE:2, with different fields.'],
    ['queues:\n  - {name: a, name: b}', ':2:15: a key is duplicated.'],
    [
      'queues:\n  - {name: "${HOME}"}',
      ':2: write ${env:NAME} or ${file:PATH} for a reference, and $${ for a plain ${.',
    ],
    [
      'a: b: c',
      ':1:4: unexpected colon, or wrong indentation here or on the next line. If this is text, put it in quotes.',
    ],
    ['- a', ': the file has no definitions: expected a top-level field such as "queues".'],
    ['', ': the file is empty.'],
    [
      'rmqctl: {owns: {name: "^billing"}}\nqueues: [{name: other}]',
      ':2: queue "other" is not one of the names that rmqctl.owns allows.',
    ],
    [
      'rmqctl: {absent: {queues: [{name: a}]}}\nqueues: [{name: a}]',
      ':1: queue "a" is marked absent, but FILE:2 lists it.',
    ],
    [
      'policies: [{name: a, pattern: "[", definition: {}}]',
      ':1: policy "a": pattern is not a valid regular expression.',
    ],
    [
      'policies: [{name: a, pattern: a, definition: {}, apply-to: queue}]',
      ':1: policy "a": apply-to must be one of all, queues, exchanges, classic_queues, quorum_queues, streams.',
    ],
    [
      'policies: [{name: a, pattern: a, definition: {message-ttl: "5"}}]',
      ':1: policy "a": definition.message-ttl must be an integer.',
    ],
    [
      'policies: [{name: a, pattern: a, definition: {max-age: 7d}}]',
      ':1: policy "a": definition.max-age must be a number with Y, M, D, h, m or s, such as 7D.',
    ],
    [
      'parameters: [{component: operator_policy, name: a, value: {pattern: a, definition: {expires: 0}}}]',
      ':1: operator policy "a": value.definition.expires must be at least 1.',
    ],
    [
      'queues: [{name: a, arguments: {x-overflow: reject}}]',
      ':1: queue "a": arguments.x-overflow must be one of drop-head, reject-publish, reject-publish-dlx.',
    ],
    [
      'queues: [{name: a, type: classic, arguments: {x-queue-type: quorum}}]',
      ':1: queue "a": type is classic, but x-queue-type is quorum.',
    ],
    [
      'queues: [{name: a, type: quorum, arguments: {x-max-priority: 5}}]',
      ':1: queue "a": a quorum queue cannot have x-max-priority.',
    ],
    ['queues: [{name: a, type: stream, durable: false}]', ':1: queue "a": a stream queue is always durable.'],
    ['queues: [{name: a, type: quorum, auto_delete: true}]', ':1: queue "a": a quorum queue cannot be auto-delete.'],
    [
      'users: [{name: a, password_hash: hunter2}]',
      ':1: user "a": password_hash is not a hash from hash_password: for a plaintext password, use the password field.',
    ],
    [
      `users: [{name: a, password: bunny, password_hash: ''}]`,
      ':1: user "a": it has both a password and a password_hash.',
    ],
    [
      'permissions: [{user: a, configure: "(", write: "", read: ""}]',
      ':1: item 1 of permissions: configure is not a valid regular expression.',
    ],
  ]
  for (const [text, error] of mistakes) {
    it(`reports ${JSON.stringify(error)}`, async () => {
      const file = write('mistake.yaml', text)
      const stderr = `Error: ${file}${error.replace('FILE', file)}\n`
      expect(await run('validate', file)).toEqual({exitCode: 65, stdout: '', stderr})
    })
  }

  it('takes a file with --override for the same virtual host, and merges its objects with those of other files', async () => {
    const base = write('base.yaml', 'rmqctl: {vhost: orders}\nqueues: [{name: a, type: quorum}]')
    const production = write('production.yaml', 'queues: [{name: a, type: classic}]')
    const usersFile = write('users.yaml', 'users: [{name: alice}]')
    expect(await run('validate', base, usersFile, '--override', production)).toMatchObject({
      exitCode: 0,
      stdout: 'The files are valid: 2 objects.\n',
    })
    const other = write('other.yaml', 'rmqctl: {vhost: orders}\nqueues: [{name: a, type: classic}]')
    expect((await run('validate', base, other)).stderr).toBe(
      `Error: ${other}:2: queue "a" is also in ${base}:2, with different fields. To replace the earlier fields, pass the later file with --override.\n`,
    )
  })

  it('replaces the hash of a password by a password with --override', async () => {
    const base = write('base.yaml', "users: [{name: a, password_hash: ''}]")
    const production = write('production.yaml', 'users: [{name: a, password: bunny}]')
    expect(await run('validate', base, '--override', production)).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('refuses an object with --override that is complete in no file', async () => {
    const base = write('base.yaml', 'policies: [{name: ttl, pattern: a, definition: {message-ttl: 5}}]')
    const production = write('production.yaml', 'policies: [{name: tll, definition: {message-ttl: 9}}]')
    expect(await run('validate', base, '--override', production)).toMatchObject({
      exitCode: 65,
      stderr: `Error: ${production}:1: policy "tll": it has no pattern, and no earlier file lists it in vhost "/".\n`,
    })
  })

  it('reports the position of an extra comma, including in an export', async () => {
    for (const version of ['', '"rabbit_version": "3.10.8",\n  ']) {
      const file = write('comma.json', `{\n  ${version}"queues": [{"name": "a"}, ]\n}`)
      const line = version === '' ? 2 : 3
      expect((await run('validate', file)).stderr).toBe(`Error: ${file}:${line}:27: unexpected comma.\n`)
    }
  })

  it('reports the position of an error in JSON too, without quoting the file', async () => {
    const file = write('broken.json', '{\n  "users": [\n    {"name": "a", "password": s3cret}\n  ]\n}')
    expect(await run('validate', file)).toEqual({
      exitCode: 65,
      stdout: '',
      stderr: `Error: ${file}:3:31: object value expected after ':'.\n`,
    })
  })

  it('prints all errors of a file at once', async () => {
    const file = write('many.yaml', 'queues:\n  - {name: a, durable: 5}\n  - {name: b, durable: 5}\n')
    expect((await run('validate', file)).stderr.split('\n')).toHaveLength(4)
  })

  it('exits with 65 for a missing file', async () => {
    expect(await run('validate', join(directory, 'none'))).toMatchObject({
      exitCode: 65,
      stderr: `Error: ${join(directory, 'none')}: there is no such file.\n`,
    })
  })

  it('accepts patterns that only the broker can parse, hashes and numbers of any size', async () => {
    const hash = (await run('hash_password', 'bunny')).stdout.trim().split(/\s/).at(-1)
    const file = write(
      'right.yaml',
      `users: [{name: a, password_hash: '${hash}'}, {name: b, password_hash: ''}]
policies:
  - {name: a, pattern: '(?i)^a', definition: {}}
  - {name: b, pattern: 'a(?i)b++', definition: {max-length-bytes: 99999999999999999999}}`,
    )
    expect(await run('validate', file)).toEqual({
      exitCode: 0,
      stdout: 'The files are valid: 4 objects.\n',
      stderr: '',
    })
  })

  it('lists referenced objects that are missing, if the files define their category', async () => {
    const file = write(
      'missing.yaml',
      `exchanges: [{name: events}]
queues:
  - {name: a, arguments: {x-dead-letter-exchange: dlx}}
  - {name: b, arguments: {x-dead-letter-exchange: dlx}}
permissions: [{user: elsewhere, configure: '', write: '', read: ''}]
bindings:
  - {source: events, destination: c}
  - {source: amq.topic, destination: a}
`,
    )
    expect(await run('validate', file)).toEqual({
      exitCode: 0,
      stdout: 'The files are valid: 6 objects.\n',
      stderr: [
        `Note: ${file}:3: queue "a" and 1 other object need the exchange "dlx", which is not in the files.`,
        `Note: ${file}:7: binding "events → c" needs the queue "c", which is not in the files.`,
        '',
      ].join('\n'),
    })
  })

  it.skipIf(process.platform === 'win32')('exits with 65 for a directory that contains itself', async () => {
    mkdirSync(join(directory, 'endless'))
    symlinkSync('.', join(directory, 'endless', 'again'))
    const {exitCode, stderr} = await run('validate', join(directory, 'endless'))
    expect({exitCode, stderr}).toEqual({exitCode: 65, stderr: expect.stringMatching(/endless: the directory .*\.\n$/)})
  })

  it('warns about likely misspellings of known names', async () => {
    const file = write(
      'typos.yaml',
      'queues: [{name: a, type: qourum}]\npolicies: [{name: p, pattern: a, definition: {max-lenght: 5}}]',
    )
    const {exitCode, stderr} = await run('validate', file)
    expect(exitCode).toBe(0)
    expect(stderr).toContain('queue "a": qourum looks like quorum.')
    expect(stderr).toContain('policy "p": max-lenght looks like max-length.')
  })
})
