import {mkdtempSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {inject} from 'vitest'

/** Writes a definitions file that exists until the run ends, and returns its path. */
export function writeDefinitionsFile(text: string): string {
  const path = join(mkdtempSync(join(inject('scratchDirectory'), 'definitions-')), 'desired.yaml')
  writeFileSync(path, text)
  return path
}
