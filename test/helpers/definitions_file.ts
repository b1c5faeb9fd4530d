import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {onTestFinished} from 'vitest'

/** A definitions file with this text, which is there until the test ends. */
export function definitionsFile(text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'definitions-'))
  onTestFinished(() => rmSync(folder, {recursive: true}))
  const path = join(folder, 'wanted.yaml')
  writeFileSync(path, text)
  return path
}
