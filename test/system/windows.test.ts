// @versions 4.2.5

import {execFileSync} from 'node:child_process'
import {existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {dirname, join} from 'node:path'
import {afterAll, beforeAll, expect, it} from 'vitest'

import {drainQueue, fillQueue} from '../helpers/live/queue_messages.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {parseCodeBlocks, readSection} from '../helpers/pages.ts'
import {root} from '../helpers/paths.ts'
import {Wine} from '../helpers/wine.ts'

const vhost = 'windows'
const user = 'windows-app'
const buildTimeoutMs = 600_000
const prefix = mkdtempSync(join(tmpdir(), 'rmqctl-wine-'))
const [examples = '', recipe = ''] = parseCodeBlocks(
  readSection('docs/guides/replacing-the-tools.md', 'Windows and PowerShell'),
).map(({text}) => text)
let wine: Wine
let checkout: string

/** Writes a file with CRLF below `C:\`. */
function write(path: string, text: string, encoding: BufferEncoding = 'utf8') {
  mkdirSync(dirname(join(wine.drive, path)), {recursive: true})
  writeFileSync(join(wine.drive, path), text.replaceAll('\n', '\r\n'), encoding)
}

const cmd = (line: string, env: NodeJS.ProcessEnv = {RMQCTL_URL: broker.url, RMQCTL_VHOST: vhost}) =>
  wine.cmd(line, join(wine.drive, 'work'), env)

async function succeed(line: string, env?: NodeJS.ProcessEnv): Promise<string> {
  const {exitCode, stdout, stderr} = await cmd(line, env)
  expect(exitCode, `${line}\n${stdout}${stderr}`).toBe(0)
  return stdout
}

const build = () => wine.cmd('npm run prepare --offline', checkout)

beforeAll(async () => {
  wine = new Wine(prefix)
  checkout = join(wine.drive, 'my clone')
  const files = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], {
    cwd: root,
    encoding: 'utf8',
  })
  for (const file of files
    .trim()
    .split('\n')
    .filter((each) => existsSync(join(root, each))))
    write(`my clone/${file}`, readFileSync(join(root, file), 'utf8'))
  const flags = ['--os=win32', '--cpu=x64', '--ignore-scripts', '--no-bin-links', '--no-audit', '--prefer-offline']
  execFileSync('npm', ['ci', ...flags], {cwd: checkout, stdio: 'pipe'})
  const {exitCode, stderr} = await build()
  expect(exitCode, stderr).toBe(0)

  write('windows/rmqctl.cmd', '@node "C:\\my clone\\bin\\run.cjs" %*\n')
  write('work/definitions/queues.yaml', `vhosts: [{name: ${vhost}}]\nqueues: [{vhost: ${vhost}, name: größe}]\n`)
  write(
    'work/definitions/users.yaml',
    `\ufeffusers:\n- {name: ${user}, password: s3cret, tags: [management]}\n`,
    'utf16le',
  )
  write(
    'work/definitions/permissions.yaml',
    `permissions: [{vhost: ${vhost}, user: guest, configure: .*, write: .*, read: .*}]\n`,
  )
  await succeed('rmqctl apply definitions\\*.yaml', {RMQCTL_URL: broker.url})
}, buildTimeoutMs)

afterAll(async () => {
  wine?.stop()
  rmSync(prefix, {recursive: true})
  await sendRequest(broker, 'DELETE', `/vhosts/${vhost}`)
  await sendRequest(broker, 'DELETE', `/users/${user}`)
})

it('builds the same commands, manual pages and packages as Linux', {timeout: buildTimeoutMs}, async () => {
  const {exitCode, stderr} = await wine.cmd('npm run manifest --offline', checkout)
  expect(exitCode, stderr).toBe(0)
  const describeBuild = (directory: string) => ({
    manifest: readFileSync(join(directory, 'oclif.manifest.json'), 'utf8'),
    manPages: readdirSync(join(directory, 'dist/man')),
    licenses: readFileSync(join(directory, 'dist/THIRD_PARTY_LICENSES.txt'), 'utf8').replaceAll('\r', ''),
  })
  expect(describeBuild(checkout)).toEqual(describeBuild(root))
})

it('lists what it has provisioned', async () => {
  expect(await succeed('rmqctl list_queues --silent name')).toBe('größe\n')
})

it('backs up and restores each message', async () => {
  await fillQueue(broker, vhost, 'größe', 120)
  await succeed('rmqctl publish_message --routing-key größe ä日')
  await succeed('rmqctl get_messages größe --remove --count 500 --output-file C:\\work\\backup.jsonl')
  expect(await drainQueue(broker, vhost, 'größe')).toEqual([])
  await succeed('rmqctl publish_message --from backup.jsonl')
  expect(await drainQueue(broker, vhost, 'größe')).toEqual([...Array.from({length: 120}, (_, id) => `${id}`), 'ä日'])
})

it('runs the command lines of the documentation, and refuses single quotes', async () => {
  write('work/limit.json', '\ufeff{\n"max-length": 7\n}\n', 'utf16le')
  for (const line of examples.trim().split('\n')) await succeed(line.replace('orders', vhost).replace('app', user))
  expect(await cmd(`rmqctl set_permissions ${user} '.*' '.*' '.*'`)).toMatchObject({exitCode: 64})
  expect(await succeed('rmqctl list_permissions')).toContain(`${user}\t^billing\t.*\t.*\n`)
  expect(await succeed('rmqctl list_policies')).toContain('^billing\tall\t{"max-length":7}')
})

it('prints JSON in its help so that cmd passes it on', async () => {
  const [example = ''] =
    /rmqctl set_vhost_limits --vhost orders.*/.exec(await succeed('rmqctl help set_vhost_limits')) ?? []
  await succeed(example.replace('orders', vhost))
  expect(await succeed('rmqctl list_vhost_limits')).toContain('"max-queues":50')
})

it('is rabbitmqctl through rabbitmqctl.cmd', async () => {
  write('windows/rabbitmqctl.cmd', recipe)
  expect(await succeed('rabbitmqctl list_queues --silent name')).toBe('größe\n')
  expect(await cmd('rabbitmqctl add_vhost')).toMatchObject({
    exitCode: 64,
    stderr: expect.stringContaining('rabbitmqctl ['),
  })
})

it.each(['vault', 'C:\\windows\\vault.cmd', '"..\\my tools\\vault"'])(
  'runs the password_command %s',
  async (program) => {
    for (const directory of ['windows', 'my tools']) write(`${directory}/vault.cmd`, '@echo s3%~1\n')
    write('work/vault.cmd', '@echo wrong\n')
    write(
      'work/config.toml',
      `[default]\nurl = "${broker.url}"\nusername = "${user}"\npassword_command = '${program} cret'\n`,
    )
    await succeed('rmqctl list_vhosts --config config.toml', {})
  },
)

it('passes arguments to a .cmd file of --via, and returns its exit code', async () => {
  write('work/print.js', 'console.log(JSON.stringify(process.argv.slice(2)))\nprocess.exitCode = 7\n')
  write('work/remote.cmd', '@node C:\\work\\print.js %*\n')
  write('work/value.json', '{"a":\n"b & c"}')
  const {exitCode, stdout, stderr} = await cmd(
    'rmqctl --via C:\\work\\remote --via-always set_global_parameter p @value.json',
  )
  expect(exitCode, stderr).toBe(7)
  expect(JSON.parse(stdout).at(-1)).toBe('{"a": "b & c"}')
})

it('exits with 130 after a simulated Ctrl-C', async () => {
  write('work/interrupt.cjs', "setInterval(() => process.emit('SIGINT', 'SIGINT'), 100)")
  const line = 'node --require ./interrupt.cjs "C:\\my clone\\bin\\run.cjs" trace_tail --exchange amq.topic'
  expect(await cmd(line)).toMatchObject({exitCode: 130})
})

// This destroys the build, so it comes last.
it('fails a build that has no commands, and leaves nothing of it', {timeout: buildTimeoutMs}, async () => {
  const config = readFileSync(join(root, 'rolldown.config.ts'), 'utf8')
  write('my clone/rolldown.config.ts', config.replace('{commands,hooks}', 'elsewhere'))
  expect(await build()).toMatchObject({exitCode: 1, stderr: expect.stringContaining('dist/commands has no commands')})
  expect(existsSync(join(checkout, 'dist'))).toBe(false)
})
