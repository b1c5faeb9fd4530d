import type {Registry} from '../src/cli/parser/manifest.js'

type Manifest = ReturnType<Registry['readManifest']>

export function createSourceManifest(): Promise<Manifest>
export function createSourceRegistry(manifest: Manifest): Registry
