import {describe, expect, it} from 'vitest'
import {shellJoin} from '../../../src/lib/shell_quote.js'
import {formatCommand} from '../../../src/operations/diagnostics/text.js'
import {createContext, type ProcessLike} from '../../../src/output/context.js'
import {foldText, plainCommands} from '../../../src/output/fold.js'
import type {Io} from '../../../src/output/io.js'
import {manifest} from '../../helpers/sources.js'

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
    ['a plugin is missing: run', 'rabbitmq-plugins enable rabbitmq_shovel', 'on every node.'],
    ['Grant them with:', "rmqctl set_permissions -p 'a b' ci '.*' '.*' '.*'", '(to keep access, ask)'],
    ['once it exists, run', 'apply --abort -p orders', ''],
    ['then use', "move_messages -p to a. 'it'\\''s. To be or not' --header a=b", ''],
    ["queue 'a ' ' is stuck: run", "delete_shovel --vhost 'a b' reboot", ''],
    ['Save it with:', 'rmqctl config add NAME url=https://mq --prompt password', ''],
    ['If it fails,', "'rmqctl --config 'a b' --profile prod doctor'", 'diagnoses connection problems.'],
    ['Select one with', "'rmqctl config use NAME'.", ''],
    ['add an option such as', "--via 'ssh {host} {command}',", 'or set via.'],
    ['then add', "--allow-data-loss-for=a --allow-data-loss-for='b c'", ''],
    ['or use', 'export RMQCTL_URL=https://mq RMQCTL_USERNAME=alice', ''],
  ])('keeps a command whole at every width: %s %s', (before, command, after) => {
    for (let width = 10; width < 90; width++) {
      const folded = foldText(`Error: something has failed: ${before} ${command} ${after}`.trim(), width)
      expect(folded).toContain(command)
      for (const line of folded.split('\n'))
        if (line.length > width && line.includes(' ')) expect(line.replace(/^'.* run /, '')).toBe(command)
    }
  })

  it('does not wrap JSON, which may be the only copy of a message', () => {
    const json = JSON.stringify({payload: 'one two three four five six'})
    expect(foldText(json, 20)).toBe(json)
  })
})

describe('the commands of the manifest', () => {
  const ids = Object.values(manifest.commands).flatMap(({id, aliases}) => [id, ...aliases])
  const names = [...new Set(ids.map((id) => id.replace(/:.*/, '')))]
  const args = ['-p', 'a b', 'invoices', 'archive']

  /** At a width of 1, a line is broken wherever that is allowed. */
  const isBroken = (command: string) =>
    [`use ${command}`, `run ${command}, and try again.`, `it failed (${command})`].some(
      (text) => !foldText(text, 1).includes(command),
    )

  it('that have no underscore are exactly those of plainCommands', () => {
    expect(plainCommands.split('|')).toEqual(names.filter((name) => !name.includes('_')).sort())
  })

  it('stay whole after the name of the program', () => {
    const argvs = ids.map((id) => id.split(':')).flatMap((id) => [id, [...id, ...args], ['--profile', 'prod', ...id]])
    expect(argvs.map(formatCommand).filter(isBroken)).toEqual([])
  })

  it('stay whole without the name of the program, as the client suggests them', () => {
    const argvs = names.flatMap((name) => [
      [name, ...args],
      [name, '--profile', 'prod', ...args],
    ])
    expect(argvs.map(shellJoin).filter(isBroken)).toEqual([])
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
    expect(write('Setting to hunter2 and s3cret', true)).not.toMatch(/hunter2|s3cret/)
  })
})
