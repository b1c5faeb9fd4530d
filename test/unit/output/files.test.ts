import {execFileSync} from 'node:child_process'
import {
  chmodSync,
  chownSync,
  closeSync,
  existsSync,
  lstatSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import {open, readFile} from 'node:fs/promises'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'

import {replaceFile} from '../../../src/output/files.ts'
import {Shutdown} from '../../../src/output/signals.ts'

const base = mkdtempSync(join(tmpdir(), 'rmqctl-files-'))
afterAll(() => rmSync(base, {recursive: true}))

let directory = ''
beforeEach(() => {
  directory = mkdtempSync(join(base, 'case-'))
})
const modeOf = (file: string) => (statSync(file).mode & 0o777).toString(8)
const isRoot = process.getuid?.() === 0

function old(mode: number, name = 'x') {
  const file = join(directory, name)
  writeFileSync(file, 'old')
  chmodSync(file, mode)
  return file
}

describe.skipIf(process.platform === 'win32')('a file that is replaced', () => {
  it('gets mode 0600 if it is new', async () => {
    const file = join(directory, 'x')
    await replaceFile(new Shutdown(), file, 'new')
    expect([readFileSync(file, 'utf8'), modeOf(file), readdirSync(directory)]).toEqual(['new', '600', ['x']])
  })

  for (const mode of [0o600, 0o640, 0o644, 0o400]) {
    it(`keeps the mode ${mode.toString(8)}`, async () => {
      const file = old(mode)
      await replaceFile(new Shutdown(), file, 'new')
      expect([readFileSync(file, 'utf8'), modeOf(file), readdirSync(directory)]).toEqual([
        'new',
        mode.toString(8),
        ['x'],
      ])
    })
  }

  it.runIf(isRoot)('keeps its owner if root replaces it', async () => {
    const file = old(0o640)
    chownSync(file, 1234, 2345)
    await replaceFile(new Shutdown(), file, 'new')
    expect(statSync(file)).toMatchObject({uid: 1234, gid: 2345})
    expect(modeOf(file)).toBe('640')
  })

  it.runIf(isRoot)('does not stay with another owner in a world-writable directory', async () => {
    const file = old(0o666)
    chownSync(file, 1234, 2345)
    chmodSync(directory, 0o1777)
    await replaceFile(new Shutdown(), file, 'new')
    expect([statSync(file).uid, modeOf(file)]).toEqual([0, '600'])
  })

  it('replaces a link, also a broken one', async () => {
    const target = old(0o644, 'target')
    for (const to of [target, join(directory, 'nowhere')]) {
      const link = join(directory, 'link')
      rmSync(link, {force: true})
      symlinkSync(to, link)
      await replaceFile(new Shutdown(), link, 'new')
      expect([lstatSync(link).isFile(), readFileSync(link, 'utf8'), modeOf(link)]).toEqual([true, 'new', '600'])
    }
    expect([readFileSync(target, 'utf8'), existsSync(join(directory, 'nowhere'))]).toEqual(['old', false])
  })

  it('stays unchanged if the new one cannot replace it', async () => {
    const file = join(directory, 'x'.repeat(256))
    await expect(replaceFile(new Shutdown(), file, 'new')).rejects.toMatchObject({code: 'ENAMETOOLONG'})
    expect(readdirSync(directory)).toEqual([])
  })
})

describe.skipIf(process.platform === 'win32')('writes to', () => {
  it('a pipe', async () => {
    const pipe = join(directory, 'pipe')
    execFileSync('mkfifo', [pipe])
    const [text] = await Promise.all([readFile(pipe, 'utf8'), replaceFile(new Shutdown(), pipe, 'new')])
    expect([text, lstatSync(pipe).isFIFO()]).toEqual(['new', true])
  })

  it('a device, or anything that is open, also a plain file', async () => {
    const before = readlinkSync('/dev/stdout')
    // With the path itself, a regression would replace the machine's /dev/null if root runs the test.
    const device = join(directory, 'device')
    symlinkSync('/dev/null', device)
    await replaceFile(new Shutdown(), device, 'new')
    expect(lstatSync(device).isSymbolicLink()).toBe(true)
    const file = old(0o644)
    const descriptor = openSync(file, 'a')
    await replaceFile(new Shutdown(), `/dev/fd/${descriptor}`, 'new')
    closeSync(descriptor)
    expect(readFileSync(file, 'utf8')).toBe('oldnew')
    expect([readlinkSync('/dev/stdout'), lstatSync('/dev/null').isCharacterDevice()]).toEqual([before, true])
  })

  it('but not to a directory', async () => {
    await expect(replaceFile(new Shutdown(), directory, 'new')).rejects.toMatchObject({code: 'EISDIR'})
  })
})

describe.skipIf(process.platform === 'win32')('if the file system fails,', () => {
  async function failOnce(method: 'sync' | 'chown', code: string) {
    const handle = await open(directory)
    const spy = vi
      .spyOn(Object.getPrototypeOf(handle), method)
      .mockRejectedValueOnce(Object.assign(new Error(code), {code}))
    onTestFinished(() => spy.mockRestore())
    await handle.close()
  }

  it('a full disk leaves the old file intact', async () => {
    const file = old(0o600)
    await failOnce('sync', 'ENOSPC')
    await expect(replaceFile(new Shutdown(), file, 'new')).rejects.toThrow('ENOSPC')
    expect(readFileSync(file, 'utf8')).toBe('old')
  })

  it('another group does not get the permissions of the old one', async () => {
    const file = old(0o640)
    await failOnce('chown', 'EPERM')
    await replaceFile(new Shutdown(), file, 'new')
    expect(modeOf(file)).toBe('600')
  })
})
