import {spawnSync} from 'node:child_process'
import {join} from 'node:path'

import {expect, it} from 'vitest'

import {root} from '../../helpers/paths.ts'
import {createProject} from '../../helpers/temporary_project.ts'

function runVitest(files: Record<string, string>, options = {}) {
  const reporters = [[join(root, 'test/helpers/summary_reporter.ts'), options]]
  const test = {
    name: 'unit',
    reporters,
    globals: true,
    isolate: false,
    maxWorkers: 1,
    silent: 'passed-only',
    cache: false,
  }
  const {directory} = createProject({...files, 'vitest.config.mjs': `export default ${JSON.stringify({test})}`})
  const args = ['node_modules/vitest/vitest.mjs', 'run']
  const env = {...process.env, NO_COLOR: '1'}
  const {stdout, stderr} = spawnSync(process.execPath, args, {cwd: directory, env, encoding: 'utf8'})
  return {
    lines: stdout
      .replaceAll(/\d+ s\b/g, 'N s')
      .trim()
      .split(/\n+/),
    stderr,
  }
}

it('prints only the progress and the totals of a passing run', () => {
  const test = `it('passes', ({task}) => { console.log('noise'); task.meta.searched = 2 })`
  const {lines} = runVitest({'a.test.js': test, 'b.test.js': test}, {progressIntervalMs: 0})
  expect(lines).toEqual([
    expect.stringMatching(/^RUN /),
    '1 of 2 files, 1 passed, 0 failed',
    '2 of 2 files, 2 passed, 0 failed',
    'unit: 2 passed, 0 failed (N s)',
    'Finished in N s. 4 outputs were searched for secrets.',
    '2 passed, 0 failed',
  ])
})

it('names and counts failed tests, hooks and files, after the full errors', () => {
  const {lines, stderr} = runVitest({
    // The source of a nested run. Its `it.skip` is one of the two skipped tests that are counted below.
    'bad.test.js': `
      it('leaks', async () => { Promise.reject(new Error('leak')); await new Promise((done) => setTimeout(done)) })
      it.skip('is skipped', () => {})
      describe('outer', () => {
        describe('inner', () => it('fails', () => { console.log('a clue'); expect(1).toBe(2) }))
        describe('setup', () => { beforeAll(() => { throw new Error('hook') }); it('never runs', () => {}) })
      })`,
    'broken.test.js': `throw new Error('import')`,
  })
  expect(lines.slice(-7)).toEqual([
    'unit: 1 passed, 3 failed, 2 skipped (N s)',
    'Failed: unit > bad.test.js > outer > inner > fails: expected 1 to be 2 // Object.is equality',
    'Failed: unit > bad.test.js > outer > setup: hook',
    'Failed: unit > broken.test.js: import',
    'Failed: unhandled error: leak',
    'Finished in N s. 0 outputs were searched for secrets.',
    '1 passed, 4 failed, 2 skipped',
  ])
  expect(lines).toContain('a clue')
  expect(stderr).toMatch(/AssertionError: expected 1 to be 2.*bad\.test\.js:5/s)
})
