/** Writes the generated files in `docs`. They are committed, and a test checks that they are up to date. */
import {writeFileSync} from 'node:fs'

import {register} from 'tsx/esm/api'

import {commandsPage} from './commands_page.js'
import {inRoot} from './setup.js'
import {createSourceManifest} from './sources.js'

register()
const {commands} = await createSourceManifest()
writeFileSync(inRoot('docs/commands.md'), commandsPage(commands))

const {schema} = await import('../src/provisioning/schema.ts')
writeFileSync(inRoot('docs/definitions.schema.json'), `${JSON.stringify(schema, null, 2)}\n`)
