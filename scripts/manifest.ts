import {existsSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {Plugin} from '@oclif/core/config'
import type {Manifest} from '@oclif/core/interfaces'
import {settings} from '@oclif/core/settings'
import {describeCommand, type ManifestEntry} from '../src/cli/parser/manifest_entry.ts'
import {mapValues} from '../src/lib/collections.ts'
import {assertSupportedFlags} from './flag_support.ts'

/**
 * Has oclif compute the manifest of the build, with the options of `oclif manifest`. That command lists the commands in the
 * order of the file system; here they are sorted.
 *
 * @throws Error if a hook is missing, or if a command cannot be loaded, is incomplete or has an unsupported flag
 */
export async function createManifest(root: string): Promise<Manifest> {
  settings.enableAutoTranspile = false
  const plugin = new Plugin({root, errorOnManifestCreate: true, ignoreManifest: true, respectNoCacheDefault: true})
  await plugin.load()
  const commands = Object.entries(plugin.manifest.commands).sort(([a], [b]) => (a < b ? -1 : 1))
  if (commands.length === 0) throw new Error('dist/commands has no commands.')
  for (const [id, {effect}] of commands)
    if (effect !== 'read' && effect !== 'write')
      throw new TypeError(
        `The command ${id} needs a base class from src/cli/base/, and \`static override effect = 'read' as const\` or 'write'.`,
      )
  for (const [id] of commands) {
    const {prototype, baseFlags, flags} = await plugin.findCommand(id, {must: true})
    if (!('work' in prototype))
      throw new TypeError(`The command ${id} must implement work(): its base class has run() and parses the flags.`)
    assertSupportedFlags(id, {...baseFlags, ...flags})
  }
  // oclif ignores a hook that it cannot find.
  for (const {target} of Object.values(plugin.hooks).flat())
    if (!existsSync(join(root, `${target}.cjs`)))
      throw new Error(`The hook ${target} in package.json must be ./dist/hooks/NAME, for the file src/hooks/NAME.ts.`)
  return {...plugin.manifest, commands: Object.fromEntries(commands)}
}

/** Serialises a manifest as `oclif manifest` does. */
export const formatManifest = (manifest: Manifest): string => JSON.stringify(manifest, null, 2)

/** Reads the commands in `oclif.manifest.json`, by id. */
export function readCommands(): Record<string, ManifestEntry> {
  const {commands}: Manifest = JSON.parse(readFileSync(new URL('../oclif.manifest.json', import.meta.url), 'utf8'))
  return mapValues(commands, describeCommand)
}
