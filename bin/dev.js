#!/usr/bin/env node
// Runs rmqctl from its sources, without a build.
import {register} from 'tsx/esm/api'

import {createSourceManifest, createSourceRegistry} from '../scripts/sources.js'

// Without the path, tsx would use the tsconfig.json of the working directory.
register({tsconfig: `${import.meta.dirname}/../tsconfig.json`})
const {run} = await import('../src/main.ts')
await run('rmqctl', createSourceRegistry(await createSourceManifest()))
