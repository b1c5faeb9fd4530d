import {readFileSync} from 'node:fs'
import {inject} from 'vitest'
import type {CatalogueCommand} from '../../../scripts/parity_page.ts'
import {matchesVersion, meetsMinVersion} from '../broker/versions.ts'

const catalogue: CatalogueCommand[] = JSON.parse(
  readFileSync(new URL('../../data/catalogue.json', import.meta.url), 'utf8'),
)

/** The newest version of the catalogue that the version under test has reached, so that a new release needs no entry. */
const knownVersion = [...new Set(catalogue.flatMap(({versions}) => versions))]
  .filter((known) => matchesVersion(inject('version'), known) || meetsMinVersion(known, inject('version')))
  .reduce((newest, known) => (meetsMinVersion(newest, known) ? known : newest))

/** The commands that the CLI tools of the version under test have. */
export const availableCommands = catalogue.filter(({versions}) => versions.includes(knownVersion))
