import {describe, expect, it} from 'vitest'
import {createFlagLayer} from '../../../src/config/layers.ts'
import {fillTemplate, hasNodePlaceholder, parseTemplate} from '../../../src/config/via_template.ts'
import {ToolError} from '../../../src/lib/errors.ts'

const parse = (value: string) => parseTemplate({value, source: '--via', layer: createFlagLayer({via: value})})
const placeholders = {node: 'rabbit@mq1', host: 'mq1'}

/** Returns the error message for a template, and the name of its exit code. */
function refusal(value: string) {
  try {
    return parse(value)
  } catch (error) {
    return error instanceof ToolError && [error.exit, error.message]
  }
}

describe('a template', () => {
  const command = ['rabbitmqctl', 'eval', "it's $(all) one; word", '']
  const quoted = `rabbitmqctl eval 'it'\\''s $(all) one; word' ''`

  for (const [template, argv] of [
    ['sudo', ['sudo', ...command]],
    ['kubectl exec -i -n mq {host} --', ['kubectl', 'exec', '-i', '-n', 'mq', 'mq1', '--', ...command]],
    ['docker exec -i "my {node}"', ['docker', 'exec', '-i', 'my rabbit@mq1', ...command]],
    ['ssh root@{host} {command}', ['ssh', 'root@mq1', quoted]],
    [`ssh {host} 'sudo {command}'`, ['ssh', 'mq1', `sudo ${quoted}`]],
    ['sh -c {command}', ['sh', '-c', quoted]],
  ] as const) {
    it(`${template} is split into arguments without a shell`, () => {
      expect(fillTemplate(parse(template), placeholders, command)).toEqual(argv)
    })
  }

  it('knows whether it names a node', () => {
    expect(
      ['sudo', 'ssh {host} {command}', 'x {node}', 'sh -c {command}'].map((text) => hasNodePlaceholder(parse(text))),
    ).toEqual([false, true, true, false])
  })

  for (const value of ['a "b', "a 'b", 'a | b', 'a; b', 'a $HOME', 'a `b`', 'a *', 'a > b', 'a\\']) {
    it(`contains only literal arguments, so that ${value} is refused`, () => {
      expect(refusal(value)).toEqual(['usage', expect.stringContaining('is run without a shell')])
    })
  }

  for (const value of ['', ' ', '{command}', '{host} x', "''"]) {
    it(`starts with a program, so that ${JSON.stringify(value)} is refused`, () => {
      expect(refusal(value)).toEqual(['usage', expect.stringContaining('must begin with a program')])
    })
  }

  it('has no other placeholders', () => {
    expect(refusal('ssh {user}@{host} {command}')).toEqual([
      'usage',
      expect.stringContaining('has the unknown placeholder {user}'),
    ])
  })

  for (const value of [
    'ssh {host}',
    '/usr/bin/ssh -p 22 {host} --',
    'sudo -u mq ssh {host}',
    'timeout 9 autossh {host}',
  ]) {
    it(`is refused if it runs ssh without a placeholder for the command: ${value}`, () => {
      expect(refusal(value)).toEqual(['config', expect.stringContaining('add {command}')])
    })
  }
})
