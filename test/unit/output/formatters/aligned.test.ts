import {describe, expect, it} from 'vitest'
import {type Columns, displayAs, fields} from '../../../../src/output/columns.ts'
import {formatRows, formatValue} from '../../../../src/output/formatters/aligned.ts'
import type {FormatOptions} from '../../../../src/output/formatters/formatter.ts'
import {atom, float, map, row, terminalOptions, unsafeText} from '../terms.ts'

const list = [
  row({name: '日本 queue', messages: 12, state: atom('running')}),
  row({name: '🐰é', messages: null, state: atom('flow')}),
  row({name: 'q', messages: 123_456_789, state: atom('down')}),
]

const columns = {
  ...fields<Record<string, unknown>>()('name', 'messages', 'state', 'arguments', 'policy'),
  ...displayAs('size', fields<Record<string, unknown>>()('memory')),
  ...displayAs('rate', fields<Record<string, unknown>>()('in')),
  ...displayAs('time', fields<Record<string, unknown>>()('since')),
  ...displayAs('exact', fields<Record<string, unknown>>()('port', 'error')),
} satisfies Columns<Record<string, unknown>>

const wide = (width: number, emptyText?: string): FormatOptions => ({
  ...terminalOptions,
  list: {width, isAscii: false, columns, hasExplicitColumns: false, keyFields: ['name'], emptyText},
})

describe('aligned', () => {
  it('aligns columns, numbers to the right, and counts wide characters as two', () => {
    expect(formatRows(list, wide(80))).toBe(
      [
        'name           messages  state',
        '日本 queue           12  running',
        '🐰é                   -  flow',
        'q           123,456,789  down',
        '',
      ].join('\n'),
    )
  })

  it('prints sizes with units, rates with one decimal, and ports without separators', () => {
    const all = [row({memory: 62_400_000, in: float(12.44), port: 15672}), row({memory: 0, in: 1204, port: null})]
    expect(formatRows(all, wide(80))).toBe('memory     in   port\n 62 MB   12.4  15672\n   0 B  1,204      -\n')
  })

  it('prints a timestamp in the local time zone', () => {
    const since = new Date(2026, 11, 24, 18, 4, 5).getTime()
    expect(formatRows([row({since})], wide(80))).toBe(`${'since'.padStart(19)}\n2026-12-24 18:04:05\n`)
  })

  it('omits the column names on request', () => {
    expect(formatRows([row({name: 'q', messages: 1})], {...terminalOptions, headers: false})).toBe('q  1\n')
  })

  it('colours states and alarms, dims empty cells, and prints column names in bold', () => {
    const states = [
      row({state: atom('running'), mem_alarm: true, name: 'running'}),
      row({state: atom('crashed'), mem_alarm: false, name: ''}),
    ]
    expect(formatRows(states, {...terminalOptions, color: true})).toBe(
      '\u001b[1mstate\u001b[22m    \u001b[1mmem_alarm\u001b[22m  \u001b[1mname\u001b[22m\n' +
        '\u001b[32mrunning\u001b[39m  \u001b[31mtrue\u001b[39m       running\n' +
        '\u001b[31mcrashed\u001b[39m  false      \u001b[2m-\u001b[22m\n',
    )
  })

  it('escapes control characters on a terminal', () => {
    expect(formatRows([row({name: unsafeText})], terminalOptions)).toBe(
      'name\na\\u{1b}[2Jb\\u{7}\\u{9b}c\\u{7f}\\u{202e}d\\u{61c}\\u{9}e\\u{a}f\n',
    )
  })

  it('prints text as the table does, and a map as a row', () => {
    expect(formatValue('two\nlines', terminalOptions)).toBe('two\nlines\n')
    expect(formatValue(map({name: 'q', messages: 1}), terminalOptions)).toBe('name  messages\nq            1\n')
  })
})

describe('a terminal that is too narrow', () => {
  const queues = [
    row({name: 'billing.invoices.europe.1', messages: 1000, arguments: 'x'.repeat(30)}),
    row({name: 'billing.invoices.europe.2', messages: 0, arguments: '漢'.repeat(15)}),
  ]

  it('truncates the widest column first, and names last, at their centre', () => {
    expect(formatRows(queues, wide(60))).toBe(
      [
        'name                       messages  arguments',
        `billing.invoices.europe.1     1,000  ${'x'.repeat(11)}…${'x'.repeat(11)}`,
        `billing.invoices.europe.2         0  ${'漢'.repeat(6)}…${'漢'.repeat(5)}`,
        '',
      ].join('\n'),
    )
    expect(formatRows(queues, wide(42))).toBe(
      [
        'name                  messages  arguments',
        'billing.in….europe.1     1,000  xxxxx…xxxx',
        'billing.in….europe.2         0  漢漢…漢漢',
        '',
      ].join('\n'),
    )
  })

  it('keeps names distinct, or prints blocks', () => {
    const regions = ['eu', 'us'].map((region) => row({name: `billing.invoices.${region}.retries.v1`, messages: 0}))
    expect(formatRows(regions, wide(34))).toMatch(/…eu\.retries.*\n.*…us\.retries/)
    const repeated = [40, 41, 42, 43, 44].map((length) => row({name: 'a'.repeat(length), messages: 0}))
    expect(formatRows(repeated, wide(34))).toContain('name:     aaaa')
  })

  it('omits empty columns before it prints blocks', () => {
    expect(formatRows([row({name: 'q', policy: null, messages: 1})], wide(14))).toBe('name  messages\nq            1\n')
  })

  it('gets a block for each row if too much would be lost, without empty cells', () => {
    const connections = [
      row({name: '-', policy: null, arguments: `${'a'.repeat(30)} ${'漢'.repeat(30)}`}),
      row({name: '', policy: '', arguments: ''}),
    ]
    expect(formatRows(connections, wide(41))).toBe(
      [
        'name:      -',
        `arguments: ${'a'.repeat(30)}`,
        `           ${'漢'.repeat(15)}`,
        `           ${'漢'.repeat(15)}`,
        '',
        'name:      -',
        'policy:    -',
        'arguments: -',
        '',
      ].join('\n'),
    )
  })

  it('never shortens errors and columns of its own, such as the advice of doctor', () => {
    expect(formatRows([row({error: 'e'.repeat(45)})], wide(40))).toBe(
      `error: ${'e'.repeat(33)}\n       ${'e'.repeat(12)}\n`,
    )
    expect(formatRows([row({next: 'Ask the administrator for a password, then try again'})], wide(40))).toBe(
      'next: Ask the administrator for a\n      password, then try again\n',
    )
  })
})

describe('an empty list', () => {
  const cases = {
    'No queues in vhost /.': 'No queues in vhost /.',
    'No bindings in vhost a\u001b[2J.': 'No bindings in vhost a\\u{1b}[2J.',
  }
  for (const [emptyText, sentence] of Object.entries(cases)) {
    it(`prints: ${sentence}`, () => {
      expect(formatRows([], wide(80, emptyText))).toBe(`${sentence}\n`)
      expect(formatValue([], wide(80, emptyText))).toBe(`${sentence}\n`)
    })
  }

  it('is silent if the user wants only rows', () => {
    expect(formatValue([], wide(80))).toBe('')
  })
})
