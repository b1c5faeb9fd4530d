import {spawnSync} from 'node:child_process'
import {rmSync} from 'node:fs'
import {join} from 'node:path'

import {describe, expect, it} from 'vitest'

import {readResult, readWorkTree, writeResult} from '../../../scripts/test_results.ts'
import {root} from '../../helpers/paths.ts'
import {createProject} from '../../helpers/temporary_project.ts'

const passing = `it('passes', () => {})`

const filesOf = (name: string) => ({include: [`test/${name}/*`]})

/** Commits a matrix whose projects have the given test files. They run one at a time, in alphabetical order. */
function createMatrix(sources: Record<string, string[]>) {
  const projects = Object.keys(sources).map((name) => ({
    test: {name, ...filesOf(name), globals: true, isolate: false},
  }))
  const reporters = ['summary', 'results'].map((name) => join(root, `test/helpers/${name}_reporter.ts`))
  const config = {test: {projects, reporters, maxWorkers: 1, cache: false}}
  const {directory, write, commit} = createProject({
    'package.json': '{"type": "module"}',
    'vitest.matrix.config.ts': `export default ${JSON.stringify(config)}`,
  })
  for (const [name, texts] of Object.entries(sources))
    for (const [index, text] of texts.entries()) write(`test/${name}/file${index}.test.js`, text)
  commit()
  const firstTree = readWorkTree(directory) ?? expect.unreachable()
  return {
    write,
    commit,
    run(args: string[] = [], variables = {}) {
      const command = [join(root, 'scripts/test_matrix.ts'), ...args]
      const env = {PATH: process.env.PATH, TMPDIR: process.env.TMPDIR, NO_COLOR: '1', ...variables}
      return spawnSync(process.execPath, command, {cwd: directory, env, encoding: 'utf8'})
    },
    read: (name: string) => readResult(directory, name, readWorkTree(directory)?.revisionOf(filesOf(name))),
    readFirstStatus: (name: string) => readResult(directory, name, firstTree.revisionOf(filesOf(name)))?.status,
    storePass: (name: string) =>
      writeResult(directory, name, {
        ...firstTree.revisionOf(filesOf(name)),
        status: 'passed',
        isFull: false,
        comparisons: [],
      }),
  }
}

// A test starts up to three nested runs, each of which takes 20 seconds beside the brokers of the matrix.
describe('npm run test:matrix', {timeout: 300_000}, () => {
  it('keeps the projects that ended before it was killed, and resumes with the others', () => {
    const matrix = createMatrix({
      // Sources of a nested run. The `it.skip` shows that a skipped test does not keep a project from passing.
      '4.3 parity': [`it('agrees', ({task}) => { task.meta.compared = [['rabbitmqctl']] })`, `it.skip('skips')`],
      processes: [`it('kills', () => { if (process.env.KILL) process.kill(process.ppid, 'SIGKILL') })`],
    })
    matrix.write('src/new.ts', '')
    expect(matrix.run([], {KILL: '1'})).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(/4\.3 +passed +parity\nother +missing +processes\n.* with uncommitted changes: /),
    })

    matrix.commit()
    const {status, stdout} = matrix.run(['--resume'])
    expect(status).toBe(0)
    expect(stdout).toMatch(/\n1 passed, 0 failed\n.*: 2 passed, 0 failed, 0 missing\n$/s)
    expect(matrix.read('4.3 parity')).toMatchObject({
      isDirty: false,
      comparisons: [{status: 'passed', meta: {compared: [['rabbitmqctl']]}}],
    })

    expect(matrix.run(['--resume', '4.3'])).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/^\n4\.3 +passed +parity\nAll projects at commit \w{12}: 2 passed.*\n$/),
    })
  })

  it('repeats only the project whose test file has changed, but all of them for a helper', () => {
    const matrix = createMatrix({changed: [passing], same: [passing]})
    for (const name of ['changed', 'same']) matrix.storePass(name)
    matrix.write('test/changed/file0.test.js', `${passing}; ${passing}`)
    expect(matrix.run(['--resume']).stdout).toMatch(/\n2 passed, 0 failed\n.*: 2 passed, 0 failed, 0 missing\n$/s)
    matrix.write('test/helpers/new.js', '')
    expect(matrix.run(['--resume']).stdout).toContain('\n3 passed, 0 failed\n')
  })

  it('replaces a pass after any failure of that project, whichever reporter prints', () => {
    const failing = {
      hook: [`describe('suite', () => { afterAll(() => { throw new Error('hook') }); ${passing} })`],
      import: [passing, `throw new Error('import')`],
      // The nested run must fail for this `it.only`, which would hide the other tests of its file.
      only: [`it.only('is alone', () => {}); ${passing}`],
      rejection: [`it('leaks', async () => { Promise.reject('leak'); await new Promise((done) => setTimeout(done)) })`],
      test: [`it('fails', () => expect(1).toBe(2))`],
    }
    const matrix = createMatrix({...failing, valid: [passing]})
    for (const name of Object.keys(failing)) matrix.storePass(name)
    expect(matrix.run(['--reporter=dot'])).toMatchObject({
      status: 1,
      stdout: expect.stringContaining(
        'other    passed   valid\nother    failed   hook, import, only, rejection, test\n',
      ),
    })
  })

  it('replaces a pass if a worker crashes', () => {
    const matrix = createMatrix({crash: [`it('crashes', () => process.kill(process.pid, 'SIGKILL'))`]})
    matrix.storePass('crash')
    matrix.run()
    expect(matrix.read('crash')?.status).toBe('failed')
  })

  it('stores a failure for a test that passes on a retry', () => {
    const matrix = createMatrix({flaky: [`let count = 0; it('passes once repeated', () => expect(count++).toBe(1))`]})
    matrix.run(['--retry=1'])
    expect(matrix.read('flaky')?.status).toBe('failed')
  })

  it.each([['file0'], ['--testNamePattern=passes'], ['--allowOnly']])('stores no pass with %s', (arg) => {
    const matrix = createMatrix({partial: [passing, passing]})
    expect(matrix.run([arg]).status).toBe(0)
    expect(matrix.read('partial')).toBeUndefined()
  })

  it('stores nothing once the files have changed, but a failure still removes a pass', () => {
    const matrix = createMatrix({
      edit: [`it('edits', async () => (await import('node:fs')).writeFileSync('test/new', ''))`],
      fail: [`throw new Error('import')`],
    })
    matrix.storePass('fail')
    expect(matrix.run().stdout).toContain('other    missing  edit, fail\n')
    expect(['edit', 'fail'].map(matrix.readFirstStatus)).toEqual([undefined, undefined])
  })
})

it('the hash covers the contents of the tested files that Git does not ignore', () => {
  const {directory, write, commit} = createProject({'src/a.ts': 'a', '.gitignore': '*.log'})
  commit()
  const readRevision = () => readWorkTree(directory)?.revisionOf(filesOf('suite'))
  const {hash} = readRevision() ?? expect.unreachable()
  for (const name of ['src/a.ts', 'src/ignored.log', 'README.md']) write(name, 'a')
  expect(readRevision()).toMatchObject({hash, isDirty: false})

  const changes = [() => write('src/a.ts', 'b'), () => write('bin/new', ''), () => rmSync(join(directory, 'src/a.ts'))]
  const hashes = changes.map((change) => {
    change()
    return readRevision()?.hash
  })
  expect(new Set([hash, ...hashes]).size).toBe(4)
  commit()
  expect(readRevision()).toMatchObject({hash: hashes[2], isDirty: false})
})
