import {describe, expect, it} from 'vitest'
import {shellJoin} from '../../../src/lib/shell_quote.ts'
import {endSentence} from '../../../src/lib/text.ts'
import {createContext, type ProcessLike} from '../../../src/output/context.ts'
import {foldText} from '../../../src/output/fold.ts'
import type {Io} from '../../../src/output/io.ts'

describe('foldText', () => {
  it('wraps between words, with an indentation', () => {
    expect(foldText('the broker is away, so nothing was done', 20)).toBe('the broker is away,\nso nothing was done')
    expect(foldText('http://a.very.long.host:15672 is away', 20)).toBe('http://a.very.long.host:15672\nis away')
    expect(foldText('+ queue  a  classic, durable', 20, 12)).toBe('+ queue  a  classic,\n          durable')
    expect(foldText('+ queue  a  classic, durable', 21, 9)).toBe('+ queue  a  classic,\n         durable')
    expect(foldText('日本の注文 日本の注文', 12)).toBe('日本の注文\n日本の注文')
  })

  it.each([
    'nothing was changed: rmqctl needs a majority of the nodes to replace queues',
    'Fix the cause, then run the command again to finish it, or with --abort to roll it back.',
    "The user's permissions may not match the name of the broker's queue.",
    'wait for the report of the plan, which shows the version of each node',
    'the reason is "a quotation that is much longer than one line"',
    'run trace_on first, or add --enable to turn it on while this command runs.',
    'To find the cause, run doctor. While it is down, use the URL of another node.',
  ])('wraps prose that resembles a command: %s', (text) => {
    const lines = foldText(text, 24).split('\n')
    expect(lines.filter((line) => line.length > 24)).toEqual([])
    expect(lines.join(' ')).toBe(text)
  })

  it.each([
    ['add an option such as', "--via 'ssh {host} {command}',", 'or set via.'],
    ['then add', "--allow-data-loss-for=a --allow-data-loss-for='b c'", ''],
  ])('keeps options and their values whole at every width: %s %s', (before, options, after) => {
    for (let width = 10; width < 90; width++) {
      const folded = foldText(`Error: something has failed: ${before} ${options} ${after}`.trim(), width)
      expect(folded).toContain(options)
      for (const line of folded.split('\n')) if (line.length > width && line.includes(' ')) expect(line).toBe(options)
    }
  })

  it('does not wrap JSON, which may be the only copy of a message', () => {
    const json = JSON.stringify({payload: 'one two three four five six'})
    expect(foldText(json, 20)).toBe(json)
  })
})

describe('a suggested command', () => {
  it.each([
    ['On every node', 'rabbitmq-plugins enable rabbitmq_shovel'],
    ["Queue 'a b' is stuck. To cancel the move", 'rmqctl delete_shovel --vhost / shovel'],
    ["To pin kubectl's cluster", "export 'RMQCTL_KUBE_CLUSTER=https://k8s#1'"],
    ['To move them', `rmqctl ${shellJoin(['move_messages', "it's, run: reboot", 'to be or not'])}`],
  ])('has a line of its own at every width: %s', (prose, command) => {
    for (let width = 1; width < 120; width++)
      expect(foldText(`${prose}, run: ${command}`, width)).toBe(`${foldText(`${prose}, run:`, width)}\n  ${command}`)
  })

  it('is not wrapped if it cannot be told from a name', () => {
    const command = "rmqctl set_permissions -p / ci '.*' '.*' '.*'"
    expect(foldText(`User 'ci' has no permissions. To grant them, run: ${command}`, 30)).toBe(
      `User 'ci' has no permissions.\nTo grant them, run: ${command}`,
    )
  })

  it.each(['a, run: reboot', "a', run: reboot #", "a', run: reboot '", 'a", run: reboot #'])(
    'cannot be forged by the name %s',
    (name) => {
      const lines = [`no queue '${name}'`, `queue "${name}" is stuck, run: rmqctl doctor`, `  - queue  ${name}`]
      for (const line of lines)
        for (let width = 1; width < 60; width++) expect(foldText(line, width)).not.toMatch(/^ *reboot/m)
    },
  )

  it('gets no full stop', () => {
    expect(['it failed', 'it failed.', 'to check, run: rmqctl doctor'].map(endSentence)).toEqual([
      'it failed.',
      'it failed.',
      'to check, run: rmqctl doctor',
    ])
  })
})

describe.each(['alert', 'errorVerbatim', 'log', 'logBanner'] satisfies (keyof Io)[])('Io.%s', (method) => {
  function write(text: string, isTTY: boolean, isCompatibilityMode = false) {
    let written = ''
    const stream = {isTTY, columns: 20, write: (chunk: string) => (written += chunk)}
    const runtime = {stdout: stream, stderr: stream, env: {}} as unknown as ProcessLike
    const {io} = createContext({runtime, isCompatibilityMode})
    io.redactor.add('hunter2 and s3cret')
    io[method](text)
    return written
  }
  const text = 'Fix the cause, then run it again.'

  it('wraps on a terminal, but not in a pipe or in compatibility mode', () => {
    expect(write(text, true)).toBe('Fix the cause, then\nrun it again.\n')
    expect([write(text, false), write(text, true, true)]).toEqual([`${text}\n`, `${text}\n`])
  })

  it('redacts a secret that would span two lines', () => {
    const written = write('Setting to hunter2 and s3cret', true)
    expect(written).toContain('Setting to')
    expect(written).not.toMatch(/hunter2|s3cret/)
  })
})
