import {describe, expect, it} from 'vitest'
import {readJsonText} from '../../../src/cli/flags/json_file.ts'
import {reportError} from '../../../src/cli/parser/report_error.ts'
import {identifyTool} from '../../../src/cli/parser/tools.ts'
import {createHooks} from '../../../src/config/connect.ts'
import {clock} from '../../../src/lib/clock.ts'
import {redactSecrets} from '../../../src/lib/redact.ts'
import type {Context} from '../../../src/output/context.ts'
import type {FormatterName} from '../../../src/output/formatters/index.ts'
import type {Io} from '../../../src/output/io.ts'
import {printPluginResult} from '../../../src/output/nagios.ts'
import {Printer} from '../../../src/output/printer.ts'
import {Redactor} from '../../../src/output/redactor.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {origin} from '../../helpers/management.ts'
import {toFile} from '../../helpers/plans.ts'
import {createRecordedContext} from '../../helpers/recorded_context.ts'
import {createSettings} from '../../helpers/settings.ts'

const secret = 's3cret'
const uri = `amqp://web:${secret}@mq`
const result = {lines: [secret], markdown: secret, object: secret, rows: [[['name', secret] as const]]}
const createPrinter = (io: Io, formatter: FormatterName) =>
  new Printer({io}, {} as ConstructorParameters<typeof Printer>[1], formatter)

function expectRedacted(output: string) {
  expect(output).toContain('****')
  expect(output).not.toContain(secret)
}

describe('a registered secret is redacted', () => {
  it.each<[string, (io: Io) => unknown]>([
    ['a warning', (io) => io.alert(secret)],
    ['a notification', (io) => io.notify(secret)],
    ['a monitoring result', (io) => printPluginResult(io, {status: 'OK', summary: secret})],
    ['rows', (io) => createPrinter(io, 'table').printRows(result.rows)],
  ])('in %s', async (_, print) => {
    const {
      context: {io},
      readOutput,
    } = createRecordedContext()
    io.redactor.add(secret)
    await print(io)
    expectRedacted(readOutput())
  })

  it.each(['string', 'markdown', 'json', 'csv'] as const)('in a result as %s', async (formatter) => {
    const {
      context: {io},
      readOutput,
    } = createRecordedContext()
    io.redactor.add(secret)
    await createPrinter(io, formatter).printResult(result)
    expectRedacted(readOutput())
  })

  it.each([true, false])(
    'in the description of a wait, before that is put on one line (terminal: %s)',
    async (isTTY) => {
      useFakeClock()
      const {
        context: {io},
        readOutput,
      } = createRecordedContext({isTTY})
      io.redactor.add(`${secret}\nkey`)
      await io.withProgress({kind: 'wait', describe: () => `Waiting for ${secret}\nkey`}, () => clock.sleep(6000))
      expectRedacted(readOutput())
    },
  )

  it('if it comes from a JSON file', async () => {
    const {
      context: {io},
      readOutput,
    } = createRecordedContext()
    await readJsonText(io, toFile({uri}))
    io.errorVerbatim(`rejected ${secret}`)
    expectRedacted(readOutput())
  })

  it('in any encoding, and by the parent of its redactor', () => {
    const parent = new Redactor()
    new Redactor(parent).add(`${secret}/"`)
    expect(parent.text(`${secret}%2F%22 ${secret}/\\"`)).toBe('**** ****')
  })
})

it.each<[string, (context: Context) => unknown]>([
  ['a monitoring result', ({io}) => printPluginResult(io, {status: 'OK', summary: uri})],
  [
    'the report of a bug',
    (context) =>
      reportError(context, new Error(uri), {tool: identifyTool('rmqctl'), rawArgv: ['--print-stacktrace'], tokens: []}),
  ],
  [
    'an HTTP trace',
    ({io}) => createHooks(io, createSettings(origin, {traceHttp: true})).onResponse?.(`GET /api/x?token=${secret}`),
  ],
])('a credential is redacted in %s', async (_, print) => {
  const {context, readOutput} = createRecordedContext()
  await print(context)
  expectRedacted(readOutput())
})

it.each([`password=two ${secret}`, `{"credentials": {"value": "${secret}"}}`, `amqp://web:a/${secret}@mq`])(
  'the whole secret of %s is redacted',
  (text) => expectRedacted(redactSecrets(text)),
)
