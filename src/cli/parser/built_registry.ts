import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {getAsset, isSea} from 'node:sea'

/** Reads a JSON file of the build by its path relative to `dist`. The single executable embeds these files. */
const readJson = (path: string) =>
  JSON.parse(isSea() ? getAsset(path, 'utf8') : readFileSync(join(import.meta.dirname, path), 'utf8'))

/** The `Registry` of the build. These functions work only in the bundle. */
export const builtRegistry = {
  readNames: () => readJson('names.json'),
  readManifest: () => readJson('../oclif.manifest.json'),
  importCommand: (id: string) =>
    import.meta.glob<{default: unknown}>('../../commands/**/*.ts')[`../../commands/${id.replace(':', '/')}.ts`]?.(),
}
