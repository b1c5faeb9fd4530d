import type {Manifest} from '../src/cli/parser/manifest.js'

export function commandsPage(commands: Manifest['commands']): string
