/** Builds `dist`, without checking types. With `--manifest`, it also updates `oclif.manifest.json`, which is committed. */
import {rmSync, writeFileSync} from 'node:fs'
import {join, resolve} from 'node:path'

import {build} from 'rolldown'

import config from '../rolldown.config.ts'
import {globalFlagGroups} from '../src/cli/parser/flags.ts'
import {describeCommand} from '../src/cli/parser/manifest_entry.ts'
import {mapValues} from '../src/lib/collections.ts'
import {collectLicenses} from './licenses.ts'
import {writeManPages} from './man_pages.ts'
import {createManifest, formatManifest} from './manifest.ts'

const root = resolve(import.meta.dirname, '..')
rmSync(join(root, 'dist'), {recursive: true, force: true})
// An incomplete `dist` would count as up to date, so that the next `npm install` would succeed without commands.
process.on('exit', (exitCode) => {
  if (exitCode !== 0) rmSync(join(root, 'dist'), {recursive: true, force: true})
})
const {output} = await build({...config, output: {...config.output, dir: join(root, 'dist')}})
writeFileSync(join(root, 'dist/THIRD_PARTY_LICENSES.txt'), collectLicenses(root, output))

const manifest = await createManifest(root)
const commands = mapValues(manifest.commands, describeCommand)
writeManPages(join(root, 'dist/man'), {...manifest, commands, options: globalFlagGroups, docs: join(root, 'docs')})
if (process.argv.includes('--manifest')) writeFileSync(join(root, 'oclif.manifest.json'), formatManifest(manifest))
