import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {onTestFinished} from 'vitest'

/** Writes a definitions file that exists until the test ends, and returns its path. */
export function writeDefinitionsFile(text: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'definitions-'))
  onTestFinished(() => rmSync(directory, {recursive: true}))
  const path = join(directory, 'desired.yaml')
  writeFileSync(path, text)
  return path
}
