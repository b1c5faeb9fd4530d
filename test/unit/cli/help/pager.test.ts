import {existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterEach, beforeEach, describe, expect, it} from 'vitest'
import {printPaged} from '../../../../src/cli/help/pager.ts'
import {createContext, type ProcessLike} from '../../../../src/output/context.ts'

describe.skipIf(process.platform === 'win32')('printPaged', () => {
  const page = 'one\ntwo\nthree'
  let directory: string
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'rmqctl-pager-'))
    const script = '#!/bin/sh\n{ echo "$LESS|$1|$RMQCTL_PASSWORD"; cat; } > "$0.out"\n'
    writeFileSync(join(directory, 'less'), script, {mode: 0o755})
  })
  afterEach(() => rmSync(directory, {recursive: true}))

  /** Prints on a terminal. `paged` is what less got: a line with its settings, then the text. */
  async function print({text = page, env = {}, stdin = {isTTY: true}, stdout = {}, isCompatibilityMode = false}) {
    let printed = ''
    const stream = {isTTY: true, write: (chunk: string) => (printed += chunk), ...stdout}
    const runtime = {stdin, stdout: stream, stderr: stream, env: {PATH: `${directory}:${process.env.PATH}`, ...env}}
    await printPaged(createContext({runtime: runtime as unknown as ProcessLike, isCompatibilityMode}), text)
    const file = join(directory, 'less.out')
    return {printed, paged: existsSync(file) ? readFileSync(file, 'utf8') : undefined}
  }

  it('passes the text to less, without the variables of rmqctl', async () => {
    expect(await print({env: {RMQCTL_PASSWORD: 's3cret'}})).toEqual({printed: '', paged: `FRX||\n${page}\n`})
  })

  it('respects PAGER and LESS', async () => {
    expect((await print({env: {PAGER: "less '-P a'", LESS: ''}})).paged).toBe(`|-P a|\n${page}\n`)
  })

  it.each([
    ['stdout is a pipe', {stdout: {isTTY: false}}],
    ['stdout is a dumb terminal', {env: {TERM: 'dumb'}}],
    ['stdin is a pipe', {stdin: {isTTY: false}}],
    ['it runs in compatibility mode', {isCompatibilityMode: true}],
    ['PAGER is empty', {env: {PAGER: ''}}],
    ['PAGER is cat', {env: {PAGER: 'cat'}}],
    ['PAGER needs a shell', {env: {PAGER: 'less | less'}}],
    ['the pager is missing', {env: {PATH: '/nonexistent'}}],
  ])('prints plainly if %s', async (_, options) => {
    expect(await print(options)).toEqual({printed: `${page}\n`, paged: undefined})
  })

  it('is silent if the pager quits early, and stops ignoring Ctrl-C', async () => {
    const listeners = process.listeners('SIGINT')
    expect((await print({text: 'x'.repeat(500_000), env: {PAGER: 'false'}})).printed).toBe('')
    expect(process.listeners('SIGINT')).toEqual(listeners)
  })
})
