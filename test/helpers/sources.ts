import type {Command} from '@oclif/core/command'
import {Config, Plugin} from '@oclif/core/config'
import {readCommands} from '../../scripts/manifest.ts'
import {loadConfig} from '../../src/cli/oclif/config.ts'
import {root} from './paths.ts'

/** Loads the commands from `src` through vitest, so that they share modules such as the clock with the tests. */
class SourcePlugin extends Plugin {
  // For a URL, vitest would ask its main process again at every import.
  readonly #classes = new Map<string, Promise<Command.Class>>()

  override findCommand(id: string) {
    return this.#classes.getOrInsertComputed(id, async () => {
      const file = new URL(`../../src/commands/${id.replaceAll(':', '/')}.ts`, import.meta.url)
      return Object.assign((await import(file.href)).default, {id})
    })
  }
}

const plugin = new SourcePlugin({root, isRoot: true})
await plugin.load()

/** Makes `main` run the sources. Names and help come from the committed manifest. */
export const sourceConfig = await loadConfig({root, plugins: new Map([[plugin.name, plugin]])})

// Before each command, oclif would build its index of all commands again, which takes as long as a typical test.
const loadOclifConfig = Config.load
Config.load = async (options) => (options === sourceConfig ? sourceConfig : loadOclifConfig(options))

export const manifest = {commands: readCommands()}
