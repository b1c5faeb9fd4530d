import {spawn, spawnSync} from 'node:child_process'
import {once} from 'node:events'
import {mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {fileURLToPath} from 'node:url'
import {parse} from 'smol-toml'
import {afterAll, describe, expect, it} from 'vitest'
import {rewriteFile} from '../../../../src/config/file/writing.ts'
import {Shutdown} from '../../../../src/output/signals.ts'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-writing-'))
afterAll(() => rmSync(directory, {recursive: true}))
const program = fileURLToPath(new URL('../../../../bin/run.cjs', import.meta.url))

const fresh = (name: string, text?: string) => {
  const file = join(mkdtempSync(join(directory, 'case-')), name)
  if (text !== undefined) writeFileSync(file, text, {mode: 0o644})
  return file
}

describe.skipIf(process.platform === 'win32')('a file that is rewritten', () => {
  it('has the changes of six concurrent processes', async () => {
    const file = fresh('config.toml', '# mine\n')
    const names = ['one', 'two', 'three', 'four', 'five', 'six']
    const codes = await Promise.all(
      names.map(async (name) => {
        const argv = [program, 'config', 'add', name, `vhost=${name}`, '--config', file]
        const [code] = await once(spawn(process.execPath, argv, {stdio: 'ignore'}), 'close')
        return code
      }),
    )
    expect(codes).toEqual(names.map(() => 0))
    const text = readFileSync(file, 'utf8')
    expect(text.startsWith('# mine\n')).toBe(true)
    expect(parse(text)).toEqual(Object.fromEntries(names.map((name) => [name, {vhost: name}])))
    expect(readdirSync(join(file, '..'))).toEqual(['config.toml'])
  }, 60_000)
})

describe.skipIf(process.platform === 'win32')('the lock of a writer', () => {
  /** Adds a line to a file in a separate process, which holds the lock until its stdin ends. */
  const script = join(directory, 'writer.mts')
  const source = new URL('../../../../src/config/file/writing.ts', import.meta.url)
  writeFileSync(
    script,
    `const {rewriteFile} = await import('${source}')
    const {Shutdown} = await import('${new URL('../../output/signals.ts', source)}')
    await rewriteFile(new Shutdown(), process.argv[2], async (text) => {
      process.stdout.write('held')
      for await (const _ of process.stdin);
      return text + 'slow\\n'
    }, 40_000)`,
  )

  async function startLockHolder(file: string) {
    const child = spawn(process.execPath, [script, file], {stdio: ['pipe', 'pipe', 'inherit']})
    await once(child.stdout, 'data')
    return {child, closed: once(child, 'close')}
  }

  const left = (file: string) => readdirSync(join(file, '..'))

  for (const signal of ['SIGKILL', 'SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    it(`does not block several others if ${signal} killed the writer`, async () => {
      const file = fresh('x', 'old\n')
      const {child, closed} = await startLockHolder(file)
      child.kill(signal)
      expect(await closed).toEqual([null, signal])
      expect(left(file)).toEqual(signal === 'SIGKILL' ? ['x', 'x.lock'] : ['x'])
      const lines = ['1', '2', '3', '4', '5', '6']
      await Promise.all(lines.map((line) => rewriteFile(new Shutdown(), file, (text) => `${text}${line}\n`, 40_000)))
      expect(readFileSync(file, 'utf8').split('\n').sort()).toEqual(['', ...lines, 'old'])
      expect(left(file)).toEqual(['x'])
    })
  }

  it('lets the next writer remove the copy that a killed one left, and no other file', async () => {
    const file = fresh('x', 'old\n')
    const other = `.y.rmqctl-${crypto.randomUUID()}`
    writeFileSync(join(file, '..', other), '')
    const code = `const {rewriteFile} = await import('${source}')
      const shutdown = new (await import('${new URL('../../output/signals.ts', source)}')).Shutdown()
      const handle = await (await import('node:fs/promises')).open(process.argv[1])
      Object.getPrototypeOf(handle).sync = () => process.kill(process.pid, 'SIGKILL')
      await rewriteFile(shutdown, process.argv[1], () => 'secret')`
    const {signal} = spawnSync(process.execPath, ['--input-type=module', '-e', code, file])
    expect(signal).toBe('SIGKILL')
    expect(left(file)).toEqual([expect.stringMatching(/^\.x\.rmqctl-/), other, 'x', 'x.lock'])
    await rewriteFile(new Shutdown(), file, (text) => `${text}new\n`, 40_000)
    expect({text: readFileSync(file, 'utf8'), left: left(file)}).toEqual({text: 'old\nnew\n', left: [other, 'x']})
  })

  it('does not keep a later Ctrl-C from ending the command', () => {
    const code = `const {rewriteFile} = await import('${source}')
      const shutdown = new (await import('${new URL('../../output/signals.ts', source)}')).Shutdown()
      await rewriteFile(shutdown, process.argv[1], () => 'new')
      await shutdown.defer('', async () => {
        process.kill(process.pid, 'SIGINT')
        while (!shutdown.signal.aborted) await new Promise((resolve) => setTimeout(resolve, 10))
      })
      shutdown.reraise()
      console.log('went on')`
    const args = ['--input-type=module', '-e', code, fresh('x')]
    expect(spawnSync(process.execPath, args, {encoding: 'utf8'})).toMatchObject({signal: 'SIGINT', stdout: ''})
  })

  it('is waited for while the writer is active', async () => {
    const file = fresh('x', 'old\n')
    const {child, closed} = await startLockHolder(file)
    await expect(rewriteFile(new Shutdown(), file, () => 'new', 50)).rejects.toMatchObject({
      exit: 'temporary',
      message: expect.stringContaining(`remove ${file}.lock`),
    })
    const waiting = rewriteFile(new Shutdown(), file, (text) => `${text}quick\n`)
    child.stdin.end()
    await Promise.all([closed, waiting])
    expect(readFileSync(file, 'utf8')).toBe('old\nslow\nquick\n')
  })

  it.concurrent('is kept by a writer that waits for the network', async () => {
    const file = fresh('x', 'old\n')
    const {child, closed} = await startLockHolder(file)
    await expect(rewriteFile(new Shutdown(), file, () => 'new', 7000)).rejects.toMatchObject({exit: 'temporary'})
    child.stdin.end()
    await closed
  })

  it.concurrent('is lost by a writer that was stopped for long, which then starts again', async () => {
    const file = fresh('x', 'old\n')
    const {child, closed} = await startLockHolder(file)
    child.kill('SIGSTOP')
    await rewriteFile(new Shutdown(), file, (text) => `${text}quick\n`, 20_000)
    child.kill('SIGCONT')
    child.stdin.end()
    expect(await closed).toEqual([0, null])
    expect(readFileSync(file, 'utf8')).toBe('old\nquick\nslow\n')
    expect(left(file)).toEqual(['x'])
  })
})
