import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, it} from 'vitest'
import {commandsPage} from '../../../scripts/commands_page.ts'
import {compatibilityPage} from '../../../scripts/compatibility_page.ts'
import {dataSourcesPage} from '../../../scripts/data_sources_page.ts'
import {type CatalogueCommand, httpSupport, isInMatrix} from '../../../scripts/parity_page.ts'
import {schemaFile} from '../../../scripts/schema_file.ts'
import {root} from '../../helpers/paths.ts'
import {manifest} from '../../helpers/sources.ts'

/** Git for Windows checks out text with CRLF. */
const readDoc = (name: string) => readFileSync(join(root, 'docs', name), 'utf8').replaceAll('\r\n', '\n')

describe('npm run docs', () => {
  it('has been run since the commands changed', () => {
    expect(readDoc('reference/commands.md')).toBe(commandsPage(manifest.commands))
  })

  it('has been run since the capability table changed', () => {
    expect(readDoc('reference/compatibility.md')).toBe(compatibilityPage())
  })

  it('has been run since the table of data sources changed', () => {
    expect(readDoc('reference/data-sources.md')).toBe(dataSourcesPage())
  })

  it('has been run since a command gained or lost its HTTP implementation', () => {
    const catalogue: CatalogueCommand[] = JSON.parse(readFileSync(join(root, 'test/data/catalogue.json'), 'utf8'))
    const rows = readDoc('internals/parity.md').matchAll(/^\| `(\w+)` \| [a-z, ]+ \| (\w+) \|/gm)
    expect([...rows].map(([, name, support]) => [name, support])).toEqual(
      catalogue.filter(isInMatrix).map((command) => [command.name, httpSupport[command.class]]),
    )
  })

  it('has been run since the schema of definitions changed', () => {
    expect(readDoc('definitions.schema.json')).toBe(schemaFile)
  })
})
