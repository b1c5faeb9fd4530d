import type {ManifestEntry} from '../src/cli/parser/manifest_entry.js'

export function commandsPage(commands: Record<string, ManifestEntry>): string
