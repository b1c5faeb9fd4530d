#!/usr/bin/env node
// Runs rmqctl from its sources, without a build or a manifest.
import {readFileSync} from 'node:fs'
import {dirname, join} from 'node:path'

import {Plugin, settings} from '@oclif/core'

import {loadConfig} from '../src/cli/oclif/config.ts'
import {run} from '../src/main.ts'

const root = dirname(import.meta.dirname)
// Node.js runs the sources itself, so oclif need not look for a transpiler.
settings.enableAutoTranspile = false

const text = readFileSync(join(root, 'package.json'), 'utf8')
const pjson = JSON.parse(text.replaceAll('./dist/hooks/', './src/hooks/'))
Object.assign(pjson.oclif, {commands: './src/commands', helpClass: './src/cli/help/help_class.ts'})
const plugin = new Plugin({root, pjson, isRoot: true, ignoreManifest: true, errorOnManifestCreate: true})
await plugin.load()
await run(await loadConfig({root, plugins: new Map([[plugin.name, plugin]])}))
