import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, it} from 'vitest'
import {commandsPage} from '../../../scripts/commands_page.ts'
import {compatibilityPage} from '../../../scripts/compatibility_page.ts'
import {schemaFile} from '../../../scripts/schema_file.ts'
import {root} from '../../helpers/paths.ts'
import {manifest} from '../../helpers/sources.ts'

/** Git for Windows checks out text with CRLF. */
const readDoc = (name: string) => readFileSync(join(root, 'docs', name), 'utf8').replaceAll('\r\n', '\n')

describe('npm run docs', () => {
  it('has been run since the commands changed', () => {
    expect(readDoc('reference/commands.md')).toBe(commandsPage(manifest.commands))
  })

  it('has been run since the capabilities or the data sources changed', () => {
    expect(readDoc('reference/compatibility.md')).toBe(compatibilityPage())
  })

  it('has been run since the schema of definitions changed', () => {
    expect(readDoc('definitions.schema.json')).toBe(schemaFile)
  })
})
