import type {Manifest} from '../src/command_line/manifest.js'

export function commandsPage(commands: Manifest['commands']): string
