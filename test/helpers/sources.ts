import {Plugin} from '@oclif/core/config'
import {readCommands} from '../../scripts/manifest.js'
import {loadConfig} from '../../src/cli/oclif/config.js'
import {root} from './paths.js'

/** Loads the commands from `src` through vitest, so that they share modules such as the clock with the tests. */
class SourcePlugin extends Plugin {
  override async findCommand(id: string) {
    const file = new URL(`../../src/commands/${id.replaceAll(':', '/')}.ts`, import.meta.url)
    return Object.assign((await import(file.href)).default, {id})
  }
}

const plugin = new SourcePlugin({root, isRoot: true})
await plugin.load()

/** Makes `main` run the sources. Names and help come from the committed manifest. */
export const sourceConfig = await loadConfig({root, plugins: new Map([[plugin.name, plugin]])})

export const manifest = {commands: readCommands()}
