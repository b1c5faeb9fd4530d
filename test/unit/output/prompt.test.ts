import {expect, it, onTestFinished, vi} from 'vitest'
import {confirm, promptForSecret} from '../../../src/output/prompt.ts'
import {createRecordedContext} from '../../helpers/recorded_context.ts'

it.each([
  ['y\n', true],
  ['Yes\n', true],
  ['\n', false],
  ['no\n', false],
  ['', false],
])('the input %j confirms a question: %s', async (stdin, isConfirmed) => {
  expect(await confirm(createRecordedContext({stdin}).context, 'Restart?')).toBe(isConfirmed)
})

it('a secret is not echoed', async () => {
  const {context, readOutput} = createRecordedContext({stdin: 's3cret\n', isTTY: true})
  const writes = [process.stdout, process.stderr].map((stream) => vi.spyOn(stream, 'write').mockReturnValue(true))
  onTestFinished(() => void vi.restoreAllMocks())
  expect(await promptForSecret(context, 'Password: ')).toBe('s3cret')
  expect([readOutput(), ...writes.flatMap(({mock}) => mock.calls)]).toEqual(['Password: \n'])
})
