// @versions 3.10.8

import {afterAll, afterEach, beforeAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink} from '../helpers/live/tools.ts'
import {Terminal} from '../helpers/terminal.ts'

const vhost = 'narrow_terminal'
const names = ['ä/b "c"', '日本の注文', 'x\u001b[2J', 'billing.invoices.of.all.countries.in.europe']

beforeAll(async () => {
  await callApi(broker, 'PUT', `/vhosts/${vhost}`)
  for (const name of names) {
    const body = {durable: true, arguments: {'x-dead-letter-exchange': 'somewhere.else'}}
    await callApi(broker, 'PUT', `/queues/${vhost}/${encodeURIComponent(name)}`, body)
  }
})
afterAll(() => callApi(broker, 'DELETE', `/vhosts/${vhost}`))

describe('on a narrow terminal', () => {
  let terminal: Terminal
  afterEach(() => terminal.close())

  const show = async (columns: number, argv: string) => {
    const env = {RMQCTL_URL: broker.url, PS1: '$ '}
    terminal = await Terminal.open(['bash', '--norc', '--noprofile'], {env, columns, rows: 60})
    // Text that is typed before the prompt is echoed twice.
    await terminal.waitFor(/^\$$/)
    await terminal.type(`'${process.execPath}' '${createToolLink('rmqctl')}' -q ${argv}; echo done\n`)
    const screen = await terminal.waitFor(/^done$/m)
    return screen.split('\n').slice(1, -2)
  }

  it('a list has one line for each row', async () => {
    const lines = await show(60, `list_queues -p ${vhost} name messages arguments`)
    expect(lines.map((line) => line.split('  ', 1)[0])).toEqual([
      'name',
      expect.stringMatching(/^billing.+….+europe$/),
      'x\\u{1b}[2J',
      'ä/b "c"',
      '日本の注文',
    ])
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(60)
  })

  it('an error is wrapped between words, and keeps its suggested option whole', async () => {
    const lines = await show(60, 'stop_app')
    expect(lines.filter((line) => line.length > 60)).toEqual([])
    expect(lines).toContainEqual(expect.stringContaining("--via 'ssh {host} {command}'"))
  })

  it('a suggested command has a line of its own', async () => {
    const lines = await show(60, '--url http://127.0.0.1:1 list_users')
    expect(lines.at(-1)).toBe('  rmqctl --url http://127.0.0.1:1 doctor')
  })

  it('bindings have one line each in 80 columns', async () => {
    const lines = await show(80, `list_bindings -p ${vhost}`)
    expect(lines.filter((line) => / queue /.test(line))).toHaveLength(names.length)
    expect(lines.length).toBeLessThanOrEqual(names.length + 2)
  })

  it('a list that does not fit has a block for each row, with the full values', async () => {
    const lines = await show(40, `list_queues -p ${vhost} name messages arguments auto_delete policy`)
    expect(lines.filter((line) => line === '')).toHaveLength(names.length - 1)
    expect(lines.slice(0, 3)).toEqual([
      'name:        billing.invoices.of.all.cou',
      '             ntries.in.europe',
      'messages:    0',
    ])
  })
})
