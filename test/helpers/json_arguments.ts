import {expect, it} from 'vitest'

import {mockOverview} from './management.ts'
import {run, runAs} from './run.ts'

const messagePrefix = 'Could not parse JSON document: '
const indentedPrefix = `{error,\n${' '.repeat(35)}{failed_to_decode_json,`

/** Invalid JSON documents, and how rabbitmqctl 4.x quotes each. */
const invalidDocuments = [
  ['{bad', '{error,{failed_to_decode_json,<<"{bad">>}}'],
  ['', '{error,{failed_to_decode_json,<<>>}}'],
  ['{"a":1}{', String.raw`${indentedPrefix}<<"{\"a\":1}{">>}}`],
  ["{'a':1.0}", `{error,{failed_to_decode_json,<<"{'a':1.0}">>}}`],
  ['{ä日\n', String.raw`${indentedPrefix}<<"{ä日\n"/utf8>>}}`],
  [`{${'x'.repeat(90)}`, `${indentedPrefix}\n${' '.repeat(39)}<<"{${'x'.repeat(90)}">>}}`],
] as const

/**
 * Tests that a command reports invalid JSON like the rabbitmqctl of the broker's version, and explains the error when
 * invoked as rmqctl. Its last argument must be a JSON object without secrets.
 */
export function testInvalidJson(argv: string[]) {
  for (const [text, errorTerm] of invalidDocuments) {
    it(`${argv.join(' ')} refuses ${JSON.stringify(text)} with the error message of that version`, async () => {
      for (const [version, message] of [
        ['3.10.8', 'JSON decoding error. Reason: badarg'],
        ['4.3.6', messagePrefix + errorTerm],
      ] as const) {
        mockOverview(version)
        expect(await runAs('rabbitmqctl', {}, ...argv, text)).toEqual({
          exitCode: 69,
          stdout: '',
          stderr: `Error:\n${message}\n`,
        })
      }
    })
  }
  for (const [text, reason] of [
    ['{max-length:5}', '1:2: quoted object key expected'],
    ['{"a":1,"b":2', "1:13: quoted object key or end of object '}' expected but reached end of input"],
    ['['.repeat(20_000), 'it is nested too deeply'],
  ] as const) {
    it(`${argv.join(' ')} reports where ${text.slice(0, 20)} is invalid, without a request`, async () => {
      const {exitCode, stdout, stderr} = await run(...argv, text)
      expect({exitCode, stdout}).toEqual({exitCode: 69, stdout: ''})
      expect(stderr).toMatch(/^Error: .*\n.*pass "@FILE" instead\.\n$/)
      expect(stderr).toContain(`the value is not valid JSON: ${reason}.\n`)
    })
  }
}
