import {spawnSync} from 'node:child_process'
import {existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {expect, it, onTestFinished} from 'vitest'

import {root} from '../../helpers/paths.js'

/** The project that the reporter runs on. It has a test with each outcome, so that every count of the summary is checked. */
const files = {
  'good.test.js': `
    it('agrees', ({task}) => { task.meta.compared = [['rabbitmqctl', 'status']]; task.meta.searched = 2 })
    it('passes', () => {})
    it('is skipped', ({skip}) => skip('the summary must count a skipped test'))`,
  'bad.test.js': `
    it('fails', () => expect(1).toBe(2))
    describe('with a broken hook', () => { beforeAll(() => { throw new Error('hook') }); it('never runs', () => {}) })`,
  'broken.test.js': `throw new Error('import')`,
  'vitest.config.mjs': `export default {test: {name: '4.3 parity', globals: true, isolate: false, maxWorkers: 1}}`,
}

function runVitest(...args: string[]) {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-reporter-'))
  onTestFinished(() => rmSync(directory, {recursive: true}))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
  const reporter = `--reporter=${join(root, 'test/helpers/summary_reporter.ts')}`
  const vitest = join(root, 'node_modules/vitest/vitest.mjs')
  const {stdout} = spawnSync(process.execPath, [vitest, 'run', reporter, ...args], {cwd: directory, encoding: 'utf8'})
  return {lines: stdout.trimEnd().split('\n'), saved: join(directory, 'test-results/4.3-parity.json')}
}

it('names and counts failed tests, hooks and files, and saves the comparisons', () => {
  const {lines, saved} = runVitest()
  expect(lines).toEqual([
    expect.stringMatching(/^4\.3 parity: 2 passed, 3 failed, 2 skipped \(\d+ s\)$/),
    'Failed: 4.3 parity > bad.test.js > fails: expected 1 to be 2 // Object.is equality',
    'Failed: 4.3 parity > bad.test.js > with a broken hook: hook',
    'Failed: 4.3 parity > broken.test.js: import',
    '2 outputs were searched for secrets.',
    '2 passed, 3 failed, 2 skipped',
  ])
  expect(JSON.parse(readFileSync(saved, 'utf8'))).toEqual([
    {status: 'passed', meta: {compared: [['rabbitmqctl', 'status']], searched: 2}},
  ])
})

it.each([['good'], ['--testNamePattern=agrees']])('saves nothing if %s selects a part of the project', (filter) => {
  const {lines, saved} = runVitest(filter)
  expect(lines.at(-1)).toMatch(/^[12] passed/)
  expect(existsSync(saved)).toBe(false)
})
