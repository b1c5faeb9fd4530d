import type {Registry} from '../src/command_line/manifest.js'

type Manifest = ReturnType<Registry['readManifest']>

export function createSourceManifest(): Promise<Manifest>
export function createSourceRegistry(manifest: Manifest): Registry
