/** The commands as they are in `src`, without a build. Node.js needs tsx or vitest to load them. */
import {createManifest, extractNames} from './manifest.js'

const importCommand = (id) => import(new URL(`../src/commands/${id.replace(':', '/')}.ts`, import.meta.url).href)

/** Computes the manifest. That loads every command, which takes a second or two. */
export const createSourceManifest = () => createManifest(importCommand)

/** Creates the registry that `main` takes. */
export const createSourceRegistry = (manifest) => ({
  readNames: () => extractNames(manifest),
  readManifest: () => manifest,
  importCommand,
})
