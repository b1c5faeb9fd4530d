// @versions 3.10.8

import {once} from 'node:events'

import {afterAll, afterEach, beforeAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {InterceptingProxy, passThrough} from '../helpers/intercepting_proxy.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink, spawnRmqctl} from '../helpers/live/tools.ts'
import {Terminal} from '../helpers/terminal.ts'

const names = Array.from({length: 30}, (_, index) => `watch_${String(index).padStart(2, '0')}`)

beforeAll(async () => {
  for (const name of names) await callApi(broker, 'PUT', `/users/${name}`, {password_hash: '', tags: ''})
})
afterAll(async () => {
  for (const name of [...names, 'watch_new']) await callApi(broker, 'DELETE', `/users/${name}`)
})

describe('--watch', () => {
  it('prints each refresh in full in a pipe, JSON on one line', async () => {
    const child = spawnRmqctl(broker, ['list_users', '--watch', '1', '--formatter', 'json'], {
      link: createToolLink('rmqctl'),
    })
    let text = ''
    for await (const chunk of child.stdout.setEncoding('utf8')) {
      text += chunk
      if (text.split('\n').length > 3) break
    }
    const closed = once(child, 'close')
    child.kill('SIGINT')
    expect(await closed).toEqual([null, 'SIGINT'])
    for (const line of text.split('\n').slice(0, 3)) expect(JSON.parse(line)).toHaveLength(names.length + 1)
  })

  describe('on a terminal', () => {
    let terminal: Terminal
    afterEach(() => terminal.close())

    const start = async (url: string, rows: number) => {
      terminal = await Terminal.open(['bash', '--norc', '--noprofile'], {env: {RMQCTL_URL: url, PS1: '$ '}, rows})
      await terminal.type(`clear; '${process.execPath}' '${createToolLink('rmqctl')}' -q list_users --watch 1\n`)
    }

    it('writes in place, reports how many rows are hidden, and leaves the last state', async () => {
      await start(broker.url, 20)
      await terminal.waitFor(/^\d+ more lines not shown$/m)
      await terminal.resize(120, 50)
      await callApi(broker, 'PUT', '/users/watch_new', {password_hash: '', tags: 'monitoring'})
      await terminal.waitFor(/^watch_new +\[monitoring\]$/m)
      await terminal.press('C-c')
      await terminal.type('echo "code $?"\n')
      const screen = await terminal.waitFor(/^code 130$/m)
      expect(screen.match(/^watch_new /gm)).toHaveLength(1)
    })

    it('leaves no old frames in the scrollback', async () => {
      await start(broker.url, 50)
      await terminal.waitFor(/^watch_00 /m)
      for (const tag of ['one', 'two', 'three']) {
        await callApi(broker, 'PUT', '/users/watch_00', {password_hash: '', tags: tag})
        await terminal.waitFor(new RegExp(`^watch_00 +\\[${tag}\\]`, 'm'))
      }
      await terminal.press('C-c')
      expect((await terminal.screen('-S', '-')).match(/^watch_00 /gm)).toHaveLength(1)
    })

    it('keeps the last state while the broker is unavailable', async () => {
      const proxy = new InterceptingProxy(broker.url)
      let isUnavailable = false
      const url = await proxy.http((request, response, self) =>
        isUnavailable ? request.socket.destroy() : passThrough(request, response, self),
      )
      await start(url, 50)
      await terminal.waitFor(/^watch_00 /m)
      isUnavailable = true
      expect(await terminal.waitFor(/^no response since \d\d:\d\d:\d\d: /m)).toMatch(/^watch_00 /m)
      isUnavailable = false
      for (let screen = 'no response'; screen.includes('no response');) screen = await terminal.waitFor(/^watch_00 /m)
      await terminal.press('C-c')
      await proxy.close()
    })
  })
})
