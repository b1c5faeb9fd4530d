import {truncateSync} from 'node:fs'

import {describe, expect, it} from 'vitest'

import {decodeText, NotText, readTextFile, readTextFileSync, readTextLines} from '../../../src/output/input.ts'
import {runProcess, runShared} from '../../helpers/process.ts'
import {findSources} from '../../helpers/source_files.ts'
import {startStubBroker, writeTemporaryFile} from '../../helpers/stub_broker.ts'

type Encode = (text: string) => Buffer

const utf16: Encode = (text) => Buffer.from(`\ufeff${text}`, 'utf16le')
const withBom: Encode = (text) => Buffer.from(`\ufeff${text}`)
const latin1: Encode = (text) => Buffer.from(text, 'latin1')

async function linesOf(chunks: Buffer[]): Promise<string[]> {
  const lines: string[] = []
  for await (const line of readTextLines(chunks, 'input')) lines.push(line)
  return lines
}

describe('text input', () => {
  // In UTF-16, one byte of U+010A is a newline.
  const text = 'ä\u010a😀\r\n\n\ufeffb\ufffd'

  it.each<[string, Encode]>([
    ['UTF-8', (text) => Buffer.from(text)],
    ['UTF-8 with a BOM', withBom],
    ['UTF-16LE', utf16],
    ['UTF-16BE', (text) => utf16(text).swap16()],
  ])('is decoded from %s, even if it arrives byte by byte', async (_, encode) => {
    expect(decodeText(encode(text), 'input')).toBe(text)
    expect(await linesOf([encode(text)])).toEqual(text.split(/\r?\n/))
    expect(await linesOf([...encode(text)].map((byte) => Buffer.of(byte)))).toEqual(text.split(/\r?\n/))
  })

  it.each([
    ['Latin-1', latin1('pä')],
    ['UTF-16 without a BOM', Buffer.from('pw\n', 'utf16le')],
    ['UTF-16 that is cut off', utf16('pw').subarray(0, -1)],
    ['half a surrogate pair', utf16('\ud83dx')],
    ['UTF-32', Buffer.of(0xff, 0xfe, 0, 0, 0x70, 0, 0, 0)],
    ['half a BOM', Buffer.of(0xff)],
  ])('is refused as %s', async (_, bytes) => {
    expect(() => decodeText(bytes, 'input')).toThrow(NotText)
    await expect(linesOf([bytes])).rejects.toThrow(NotText)
  })

  it('has no line break at U+2028', async () => {
    expect(await linesOf([Buffer.from('a\u2028b\u2029c\n')])).toEqual(['a\u2028b\u2029c'])
  })

  it('yields the lines before an invalid one', async () => {
    const lines = readTextLines([latin1('a\nä\n')], 'input')
    expect((await lines.next()).value).toBe('a')
    await expect(lines.next()).rejects.toThrow(NotText)
  })

  it('is read by no other module', () => {
    const reads =
      /import [^;]*?\b(readFile|readFileSync|readSync|createReadStream)\b[^']*'node:fs|\.(readFile|readLines|createReadStream|setEncoding)\(|'node:(stream\/consumers|readline)|TextDecoder|of (process\.stdin|stdin\(\))|stdin(\(\))?\.(on|once|read|pipe)\(/
    expect(findSources(reads)).toEqual([
      'cli/parser/doc_pages.ts', // rmqctl's own documentation
      'cli/via/local_tools.ts', // wrapper scripts in PATH
      'config/tunnels/program.ts', // the output of ssh and kubectl
      'lib/file_owners.ts', // /etc/passwd and /etc/group
      'lib/processes.ts', // /proc
      'output/input.ts',
      'output/prompt.ts', // a prompt at a terminal
      'output/screen/session.ts', // keys at a terminal
    ])
  })
})

const secret = 's3cret-ä'
const definitions = JSON.stringify({users: [{name: 'app', password: secret, tags: []}]})
const admin = ['--script-name', 'rabbitmqadmin']

interface Source {
  text: (url: string) => string
  /** @param file holds the encoded text, as stdin does */
  args: (file: string, url: string) => string[]
  /** The exit code for what is not text. */
  refused: number
}

const printFile = 'process.stdout.write(fs.readFileSync(process.argv[1]))'
const withCommand = (file: string, url: string) =>
  writeTemporaryFile(
    'config.toml',
    `[default]\nurl = "${url}"\nusername = "app"\npassword_command = ${JSON.stringify([process.execPath, '-e', printFile, file])}\n`,
  )

/** Each of these sends the secret to the broker. */
const sources: Record<string, Source> = {
  'a password on stdin': {text: () => `${secret}\r\n`, args: () => ['add_user', 'app'], refused: 65},
  '--password-file': {
    text: () => `${secret}\r\n`,
    args: (file) => ['list_vhosts', '--username', 'app', '--password-file', file],
    refused: 78,
  },
  password_command: {
    text: () => `${secret}\r\n`,
    args: (file, url) => ['list_vhosts', '--config', withCommand(file, url)],
    refused: 78,
  },
  'the config file': {
    text: (url) => `[default]\r\nurl = "${url}"\r\nusername = "app"\r\npassword = "${secret}"\r\n`,
    args: (file) => ['list_vhosts', '--config', file],
    refused: 78,
  },
  'a reference to a file': {
    text: () => `${secret}\r\n`,
    args: (file) => [
      'apply',
      writeTemporaryFile('users.yaml', `users: [{name: app, password: '\${file:${file}}', tags: []}]`),
      `--allow-dir=${file}`,
    ],
    refused: 65,
  },
  apply: {text: () => definitions, args: (file) => ['apply', file], refused: 65},
  import_definitions: {text: () => definitions, args: (file) => ['import_definitions', file], refused: 65},
  'import_definitions from stdin': {text: () => definitions, args: () => ['import_definitions'], refused: 65},
  batch: {text: () => `add_user app ${secret}\r\n`, args: (file) => ['batch', file], refused: 65},
  'a batch on stdin': {text: () => `add_user app ${secret}\r\n`, args: () => ['batch', '-'], refused: 65},
  aliases: {
    text: () => `add = add_user app ${secret}\r\n`,
    args: (file) => ['--aliases-file', file, 'add'],
    refused: 64,
  },
  'publish_message --from': {
    text: () => `${JSON.stringify({routing_key: 'q', payload: secret})}\r\n`,
    args: (file) => ['publish_message', '--from', file],
    refused: 65,
  },
  'rabbitmqadmin import': {text: () => definitions, args: (file) => [...admin, 'import', file], refused: 1},
  'the config file of rabbitmqadmin': {
    text: (url) => `[default]\r\nhostname = 127.0.0.1\r\nport = ${new URL(url).port}\r\npassword = ${secret}\r\n`,
    args: (file) => [...admin, '--config', file, 'list', 'vhosts'],
    refused: 1,
  },
}

const responses = {
  'GET /users': [],
  'GET /user-limits': [],
  'GET /policies/%2F': [],
  'GET /operator-policies/%2F': [],
  'POST /exchanges/%2F/amq.default/publish': {routed: true},
}

describe.each(Object.entries(sources))('%s', (_, {text, args, refused}) => {
  async function run(encode: Encode) {
    const {url, env, requests} = await startStubBroker(responses)
    const stdin = encode(text(url))
    const outcome = await runShared(args(writeTemporaryFile('input', stdin), url), {env, stdin})
    const sent = requests.flatMap(({body, authorization = ''}) => [
      body,
      `${Buffer.from(authorization.replace('Basic ', ''), 'base64')}"`.replace(':', '"'),
    ])
    return {...outcome, sent: sent.join('\n')}
  }

  it('may have a BOM, in UTF-8 or UTF-16', async () => {
    for (const encode of [withBom, utf16]) expect((await run(encode)).sent).toContain(`"${secret}"`)
  })

  it('is refused if it is not text', async () => {
    const {exitCode, stderr, sent} = await run(latin1)
    expect({exitCode, stderr}).toEqual({exitCode: refused, stderr: expect.stringMatching(/not text in UTF-8/i)})
    expect(sent + stderr).not.toContain('s3cret')
  })
})

describe('a message payload', () => {
  async function publish(stdin: Buffer, ...options: string[]) {
    const {env, writes} = await startStubBroker(responses)
    const outcome = await runProcess(['publish_message', '--routing-key', 'q', '-', ...options], {env, stdin})
    return {...outcome, payloads: writes().map(({body}) => JSON.parse(body).payload)}
  }

  it('stays bytes', async () => {
    expect((await publish(utf16('ä'))).payloads).toEqual([utf16('ä').toString('base64')])
    expect((await publish(withBom('a\r'))).payloads).toEqual(['\ufeffa\r'])
  })

  it('with --each-line loses only the byte order mark at the start of the input', async () => {
    const stdin = Buffer.concat([withBom('a\r\n\ufeffb\rc\n'), latin1('ä')])
    expect((await publish(stdin, '--each-line')).payloads).toEqual(['a', '\ufeffb\rc', latin1('ä').toString('base64')])
  })

  it('with --each-line is no message if it is only a byte order mark', async () => {
    expect((await publish(Buffer.from('\ufeff'), '--each-line')).payloads).toEqual([])
    expect((await publish(Buffer.from('\ufeffa'), '--each-line')).payloads).toEqual(['a'])
  })

  it('with --each-line is refused in UTF-16, whose newline has two bytes', async () => {
    const stderr = expect.stringContaining('save it as UTF-8')
    expect(await publish(utf16('a\nb\n'), '--each-line')).toMatchObject({exitCode: 65, stderr, payloads: []})
  })
})

it('a batch with CR line ends runs each of its commands', async () => {
  const {env, writes} = await startStubBroker(responses)
  const stdin = '# users\radd_user a s3cret\radd_user b s3cret\r'
  expect(await runShared(['batch', '-'], {env, stdin})).toMatchObject({exitCode: 0})
  expect(writes()).toHaveLength(2)
})

it('a backup with CR line ends restores each of its messages', async () => {
  const {env, writes} = await startStubBroker(responses)
  const stdin = ['a', 'b'].map((payload) => `${JSON.stringify({routing_key: 'q', payload})}\r`).join('')
  expect(await runShared(['publish_message', '--from', '-'], {env, stdin})).toMatchObject({exitCode: 0})
  expect(writes().map(({body}) => JSON.parse(body).payload)).toEqual(['a', 'b'])
})

describe('input beyond its limit', () => {
  /** The file is sparse, so it takes no space. */
  function writeHugeFile(): string {
    const file = writeTemporaryFile('huge', '')
    truncateSync(file, 600e6)
    return file
  }

  it.each<[string, number, number]>([
    ['validate FILE', 100, 65],
    ['import_definitions FILE', 100, 65],
    ['batch FILE', 10, 65],
    ['set_policy p ^ @FILE', 100, 65],
    ['whoami --config FILE', 10, 78],
    ['whoami --username a --password-file FILE', 10, 78],
    ['publish_message --routing-key q --file FILE', 200, 65],
    ['publish_message --routing-key q --each-line --file FILE', 200, 65],
  ])('is refused by %s at %i MB', async (line, limit, exitCode) => {
    const {env, writes} = await startStubBroker(responses)
    const stderr = expect.stringContaining(`larger than the limit of ${limit} MB`)
    expect(await runShared(line.replace('FILE', writeHugeFile()).split(' '), {env})).toMatchObject({exitCode, stderr})
    expect(writes()).toEqual([])
  })

  it('is refused by publish_message --from at 200 MB in a line', async () => {
    const {env, writes} = await startStubBroker(responses)
    const file = writeTemporaryFile('huge', Buffer.alloc(200e6 + 1, 'a'))
    const stderr = expect.stringContaining('larger than the limit of 200 MB')
    expect(await runShared(['publish_message', '--from', file], {env})).toMatchObject({exitCode: 65, stderr})
    expect(writes()).toEqual([])
  })

  it('is read up to the last byte of the limit', async () => {
    const [fitting, exceeding] = [1e6, 1e6 + 1].map((size) => writeTemporaryFile('input', 'a'.repeat(size)))
    for (const read of [readTextFile, async (path: string, limit: number) => readTextFileSync(path, limit)]) {
      expect(await read(fitting as string, 1)).toHaveLength(1e6)
      await expect(read(exceeding as string, 1)).rejects.toThrow('larger than the limit of 1 MB')
    }
  })
})
