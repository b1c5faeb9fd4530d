import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, describe, expect, it} from 'vitest'
import {rewriteFile} from '../../../../src/config/file/writing.ts'
import {Shutdown} from '../../../../src/output/signals.ts'
import {writeTemporaryFile} from '../../../helpers/stub_broker.ts'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-writing-'))
afterAll(() => rmSync(directory, {recursive: true}))

const fresh = (name: string, text?: string) => {
  const file = join(mkdtempSync(join(directory, 'case-')), name)
  if (text !== undefined) writeFileSync(file, text, {mode: 0o644})
  return file
}

describe.skipIf(process.platform === 'win32')('a file that is rewritten', () => {
  it('is created with its directories, with owner-only permissions', async () => {
    const file = join(fresh('deep'), 'er', 'x')
    await rewriteFile(new Shutdown(), file, (text) => `${text}!`)
    expect(readFileSync(file, 'utf8')).toBe('!')
    expect(statSync(file).mode & 0o777).toBe(0o600)
    expect(statSync(join(file, '..')).mode & 0o777).toBe(0o700)
  })

  it('is written through symbolic links, even if the target does not exist yet', async () => {
    for (const text of ['old', undefined]) {
      const file = fresh('real', text)
      const link = join(file, '..', 'link')
      mkdirSync(join(file, '..', 'sub'))
      symlinkSync('sub/other', link)
      symlinkSync('../real', join(file, '..', 'sub', 'other'))
      await rewriteFile(new Shutdown(), link, (old) => `${old}new`)
      expect(lstatSync(link).isSymbolicLink()).toBe(true)
      expect(readFileSync(file, 'utf8')).toBe(`${text ?? ''}new`)
    }
  })

  it('stays unchanged, without leftovers, if the edit fails', async () => {
    const file = fresh('x', 'old')
    await expect(rewriteFile(new Shutdown(), file, () => Promise.reject(new TypeError('no')))).rejects.toThrow('no')
    expect(readFileSync(file, 'utf8')).toBe('old')
    expect(readdirSync(join(file, '..'))).toEqual(['x'])
  })

  it('that cannot be written is named in the error', async () => {
    await expect(rewriteFile(new Shutdown(), '/dev/null/x', (text) => text)).rejects.toThrow(
      /^The file \/dev\/null\/x cannot be written \(E(NOTDIR|EXIST)\)\.$/,
    )
    const loop = fresh('loop')
    symlinkSync('loop', loop)
    await expect(rewriteFile(new Shutdown(), loop, (text) => text)).rejects.toThrow(/is a symlink loop/)
  })
})

describe.skipIf(process.platform === 'win32')('the lock of a writer', {timeout: 60_000}, () => {
  const left = (file: string) => readdirSync(join(file, '..'))
  const leave = (file: string, ageMs: number) => {
    mkdirSync(`${file}.lock`)
    const time = (Date.now() - ageMs) / 1000
    utimesSync(`${file}.lock`, time, time)
  }

  it('is taken over when it is older than any write could take', async () => {
    const file = fresh('x', 'old')
    leave(file, 60_000)
    await rewriteFile(new Shutdown(), file, () => 'new', 40_000)
    expect({text: readFileSync(file, 'utf8'), left: left(file)}).toEqual({text: 'new', left: ['x']})
    leave(file, 0)
    await expect(rewriteFile(new Shutdown(), file, () => 'newer', 100)).rejects.toMatchObject({exit: 'temporary'})
    expect(readFileSync(file, 'utf8')).toBe('new')
  })

  it('is taken over by one writer at a time', async () => {
    const lines = ['1', '2', '3', '4', '5', '6']
    const shutdown = new Shutdown()
    const takeOver = async () => {
      const file = fresh('x', '')
      leave(file, 60_000)
      const append = (line: string) => rewriteFile(shutdown, file, (text) => text + line, 40_000)
      await Promise.all(lines.map((line) => append(line)))
      return [...readFileSync(file, 'utf8')].sort()
    }
    expect(await Promise.all(Array.from({length: 20}, takeOver))).toEqual(Array(20).fill(lines))
  })

  it('is named if it cannot be taken over', async () => {
    const file = fresh('x', 'old')
    mkdirSync(`${file}.lock/other`, {recursive: true})
    utimesSync(`${file}.lock`, 0, 0)
    await expect(rewriteFile(new Shutdown(), file, () => 'new', 0)).rejects.toThrow(`remove ${file}.lock`)
  })
})

it('does not replace a file that it cannot decode', async () => {
  const bytes = Buffer.from([0x61, 0xff, 0x62])
  const path = writeTemporaryFile('config.toml', bytes)
  await expect(rewriteFile(new Shutdown(), path, () => 'new')).rejects.toThrow()
  expect(readFileSync(path)).toEqual(bytes)
})
