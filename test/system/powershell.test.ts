// @versions 4.2.5

import {execFile} from 'node:child_process'
import {existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {delimiter, join} from 'node:path'
import {promisify} from 'node:util'

import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {installCondaPackages} from '../helpers/broker/conda.ts'
import {fillQueue} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {parseCodeBlocks, readSection} from '../helpers/pages.ts'
import {program} from '../helpers/paths.ts'

const vhost = 'powershell'
const user = 'powershell-app'
const home = mkdtempSync(join(tmpdir(), 'rmqctl-powershell-'))
const [inlineJson = '', pipes = '', loadCompletion = ''] = parseCodeBlocks(
  readSection('docs/guides/replacing-the-tools.md', 'Windows and PowerShell'),
)
  .filter(({language}) => language === 'powershell')
  .map(({text}) => text.replaceAll('orders', vhost).replace(' app ', ` ${user} `))
let prefix: string

/** Runs a script, which stops at the first command that fails, and returns its stdout. */
async function runScript(script: string): Promise<string> {
  const file = join(home, 'script.ps1')
  writeFileSync(file, `$ErrorActionPreference = 'Stop'; $PSNativeCommandUseErrorActionPreference = $true\n${script}`)
  const env = {
    HOME: home,
    PATH: `${join(home, 'bin')}${delimiter}${process.env.PATH}`,
    DOTNET_ROOT: join(prefix, 'lib/dotnet'),
    POWERSHELL_TELEMETRY_OPTOUT: '1',
    POWERSHELL_UPDATECHECK: 'Off',
    // rmqctl caches the names that it completes.
    XDG_CACHE_HOME: mkdtempSync(join(home, 'cache-')),
    RMQCTL_URL: broker.url,
    RMQCTL_TAB_MS: '20000',
  }
  const running = promisify(execFile)(join(prefix, 'bin/pwsh'), ['-NoProfile', '-File', file], {cwd: home, env})
  running.child.stdin?.end()
  return (await running).stdout
}

const declareQueue = (name: string) =>
  sendRequest(broker, 'PUT', `/queues/${vhost}/${encodeURIComponent(name)}`, {durable: true})

beforeAll(async () => {
  prefix = installCondaPackages('conda-forge-powershell-7.6', 'powershell=7.6')
  mkdirSync(join(home, 'bin'))
  symlinkSync(program, join(home, 'bin/rmqctl'))
  await createVhost(broker, vhost)
  await sendRequest(broker, 'PUT', `/users/${user}`, {password: 's3cret', tags: 'management'})
  for (const name of ['größe', 'idle']) await declareQueue(name)
  await fillQueue(broker, vhost, 'größe', 2)
})
afterAll(async () => {
  for (const path of [`/vhosts/${vhost}`, `/users/${user}`]) await callApi(broker, 'DELETE', path)
  rmSync(home, {recursive: true})
})

describe('PowerShell 7', () => {
  it('passes JSON and empty arguments, as in the guide', async () => {
    await runScript(inlineJson)
    expect(await sendRequest(broker, 'GET', `/policies/${vhost}/limit`)).toMatchObject({
      definition: {'max-length': 1000},
    })
    expect(await sendRequest(broker, 'GET', `/permissions/${vhost}/${user}`)).toMatchObject({
      configure: '',
      write: '.*',
    })
  })

  it('pipes objects in and out, as in the guide', async () => {
    expect(await runScript(pipes)).toMatch(/\.\.\.\ngröße\n$/)
    expect((await sendRequest(broker, 'GET', `/policies/${vhost}/expiry`)).definition).toEqual({'message-ttl': 60_000})
  })

  it('parses CSV', async () => {
    const list = `rmqctl list_queues -p ${vhost} name messages --formatter csv | ConvertFrom-Csv`
    expect(await runScript(`(${list} | Where-Object name -eq 'größe').messages`)).toBe('2\n')
  })

  it('pipes a password that is not ASCII', async () => {
    await runScript(`'hunter2-ü€' | rmqctl change_password ${user}`)
    expect(await callApi({...broker, username: user, password: 'hunter2-ü€'}, 'GET', '/whoami')).toMatchObject({
      status: 200,
    })
  })

  it('gets the exit code', async () => {
    const script =
      '$PSNativeCommandUseErrorActionPreference = $false; rmqctl -q list_users --password hunter2 2>$null; $LASTEXITCODE'
    expect(await runScript(script)).toBe('77\n')
  })

  it('gets advice if legacy argument passing strips the quotes of JSON', async () => {
    await expect(runScript(`$PSNativeCommandArgumentPassing = 'Legacy'\n${inlineJson}`)).rejects.toThrow(/@FILE/)
  })

  describe.each(['Standard', 'Legacy'])('with %s argument passing', (mode) => {
    const prelude = `$PSNativeCommandArgumentPassing = '${mode}'\n${loadCompletion}
      function Complete($line) { (TabExpansion2 $line $line.Length).CompletionMatches.CompletionText }\n`

    it.each([
      ['rmqctl list_que', 'list_queues'],
      ['rmqctl list_queues --vho', '--vhost'],
      [`rmqctl purge_queue -p ${vhost} id`, 'idle'],
      [`rmqctl purge_queue -p '${vhost}' `, 'größe\nidle'],
    ])('completes "%s"', async (line, expected) => {
      expect(await runScript(`${prelude}Complete "${line}"`)).toBe(`${expected}\n`)
    })

    it('completes hostile names to lines that run unchanged', async () => {
      const names = [
        '$(touch x)',
        'a`touch x`',
        "it's; touch x",
        '’; touch x; ‘',
        '@splat',
        'a,b',
        '1e3',
        '0x10',
        '1kb',
        '-x:y',
        '-a.b',
      ]
      for (const name of names) await declareQueue(name)
      await runScript(`${prelude}
        $line = 'rmqctl delete_queue -p ${vhost} -- '
        Complete $line | Where-Object { $_ -notin 'größe', 'idle' } | ForEach-Object { Invoke-Expression ($line + $_) }`)
      const queues: {name: string}[] = await sendRequest(broker, 'GET', `/queues/${vhost}`)
      expect(queues.map(({name}) => name)).toEqual(['größe', 'idle'])
      expect(existsSync(join(home, 'x'))).toBe(false)
    })
  })
})
