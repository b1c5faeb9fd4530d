// @versions 3.10.8

import {existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {callApi} from '../helpers/broker/api.ts'
import {InterceptingProxy, passThrough} from '../helpers/intercepting_proxy.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink, runRmqctl} from '../helpers/live/tools.ts'
import {requireProgram} from '../helpers/programs.ts'
import {Servers} from '../helpers/servers.ts'
import {Terminal} from '../helpers/terminal.ts'

const vhost = 'tab ä'
const directory = mkdtempSync(join(tmpdir(), 'rmqctl-tab-'))
const servers = new Servers()

/** Names, each with a unique prefix as it is typed. */
const names: Record<string, string> = {
  '$(touch x)': '\\$',
  '`touch x`': '\\`',
  'it\'s "two"  blanks; touch x': 'it',
  'orders:eu=1': 'orders:e',
  'ä/b "c"': 'ä',
  '!!': '\\!',
  '-dash': '-- -',
  "'q'": "\\'",
  '~root': '\\~',
  '\\back*': '\\\\',
}

/** The same within quotes. */
const quoted: Record<string, string> = {
  '$(touch x)': "'$",
  '`touch x`': "'`",
  'it\'s "two"  blanks; touch x': "'it",
  'ä/b "c"': '"ä',
  'orders:eu=1': "'orders:e",
  "end'": '"end',
  'last"!': '"last',
}

const queues = async () => {
  const {body} = await callApi(broker, 'GET', `/queues/${encodeURIComponent(vhost)}?columns=name&disable_stats=true`)
  return (body as {name: string}[]).map(({name}) => name).sort()
}

beforeAll(async () => {
  await callApi(broker, 'PUT', `/vhosts/${encodeURIComponent(vhost)}`, {})
  mkdirSync(join(directory, 'bin'))
  for (const tool of ['rmqctl', 'rabbitmqctl'])
    writeFileSync(
      join(directory, 'bin', tool),
      `#!/bin/sh\nexec '${process.execPath}' '${createToolLink(tool)}' "$@"\n`,
      {
        mode: 0o755,
      },
    )
})
afterAll(async () => {
  await servers.close()
  await callApi(broker, 'DELETE', `/vhosts/${encodeURIComponent(vhost)}`)
  rmSync(directory, {recursive: true})
})

const shells = {
  bash: {argv: ['bash', '--norc', '--noprofile'], prompt: "PS1='$?> '", load: (file: string) => `. ${file}`},
  zsh: {
    argv: ['zsh', '-f'],
    prompt: "PS1='%?> '; autoload -Uz compinit; compinit -u -D",
    load: (file: string) => `. ${file}`,
  },
  fish: {
    argv: ['fish', '--no-config'],
    prompt: "function fish_prompt; echo -n $status'> '; end",
    load: (file: string) => `source ${file}`,
  },
}

for (const [name, {argv, prompt, load}] of Object.entries(shells)) {
  describe(`tab completion in ${name}`, () => {
    let terminal: Terminal

    async function open(url: string, tool = 'rmqctl', tabMs = '20000') {
      requireProgram(name)
      const {stdout} = await runRmqctl(broker, ['completion', name], {link: createToolLink(tool)})
      const script = join(directory, `${tool}.${name}`)
      writeFileSync(script, stdout)
      const env = {
        HOME: directory,
        PATH: `${directory}/bin:${process.env.PATH}`,
        RMQCTL_URL: url,
        RMQCTL_TAB_MS: tabMs,
      }
      terminal = await Terminal.open(argv, {env})
      await terminal.type(`cd ${directory}; ${prompt}; ${load(script)}; clear\n`)
      await terminal.waitFor(/^0> *$/)
    }
    afterAll(() => terminal?.close())

    beforeEach(async () => {
      await terminal?.close()
    })

    it.each([
      ['hostile names', names],
      ['names in open quotes', quoted],
    ])('completes %s to lines that run unchanged', async (_, all) => {
      await open(broker.url)
      for (const queue of [...Object.keys(all), 'other'])
        await callApi(broker, 'PUT', `/queues/${encodeURIComponent(vhost)}/${encodeURIComponent(queue)}`, {
          durable: true,
        })
      for (const [queue, start] of Object.entries(all)) {
        await terminal.type(`rmqctl -q delete_queue -p tab`)
        await terminal.press('Tab')
        await terminal.type(start)
        await terminal.press('Tab', 'Enter')
        await terminal.waitFor(/\n0> *$/)
        expect(await queues(), queue).not.toContain(queue)
        await terminal.type('clear\n')
        await terminal.waitFor(/^0> *$/)
      }
      expect(await queues()).toEqual(['other'])
      expect(existsSync(join(directory, 'x'))).toBe(false)
    })

    it('completes commands, and the names of a link', async () => {
      await open(broker.url, 'rabbitmqctl')
      await terminal.type('rabbitmqctl list_vh')
      await terminal.press('Tab')
      await terminal.waitFor(/list_vhost/)
      await terminal.type('s --no-such-option')
      await terminal.press('C-u')
      await terminal.type('rabbitmqctl -q list_vhosts --formatter=jso')
      await terminal.press('Tab')
      await terminal.waitFor(/=json/)
      await terminal.press('Enter')
      await terminal.waitFor(/"name":"tab ä"/)
    })

    it('waits for a slow broker only as long as RMQCTL_TAB_MS allows', async () => {
      const proxy = new InterceptingProxy(broker.url)
      onTestFinished(proxy.close)
      let respond = () => {}
      const gate = new Promise<void>((resolve) => (respond = resolve))
      const url = await proxy.http(async (...args) => {
        await gate
        await passThrough(...args)
      })
      await open(url, 'rmqctl', '1')
      await terminal.type('rmqctl --password guest delete_vhost ta')
      await terminal.press('Tab', 'Tab', 'C-u')
      await terminal.type('clear; echo went on\n')
      await terminal.waitFor(/^went on$/m)
      respond()
      await terminal.type('export RMQCTL_TAB_MS=20000\n')
      const complete = async () => {
        await terminal.press('C-u')
        await terminal.type('rmqctl delete_vhost ta')
        await terminal.press('Tab')
        await terminal.type('#')
        return terminal.waitFor(/#/)
      }
      await expect.poll(complete, {timeout: 30_000, interval: 1000}).toMatch(/tab\\ ä/)
    })

    it('gives up if the broker never responds', async () => {
      const port = await servers.tcp(() => {})
      await open(`http://127.0.0.1:${port}`)
      await terminal.type('rmqctl delete_queue orders')
      await terminal.press('Tab')
      await terminal.press('C-u')
      await terminal.type('echo went on\n')
      await terminal.waitFor(/^went on$/m)
    })
  })
}
