import fs from 'node:fs/promises'
import {syncBuiltinESMExports} from 'node:module'
import {onTestFinished, vi} from 'vitest'

/** Makes `readFile` of node:fs/promises return these texts, by path, until the test ends. */
export function mockFiles(texts: Record<string, string>): void {
  const {readFile} = fs
  const spy = vi
    .spyOn(fs, 'readFile')
    .mockImplementation(async (path, options) => texts[String(path)] ?? readFile(path, options))
  syncBuiltinESMExports()
  onTestFinished(() => {
    spy.mockRestore()
    syncBuiltinESMExports()
  })
}
