import {inject} from 'vitest'

import {createSourceRegistry} from '../../scripts/sources.js'

/** The registry of the commands in `src`, for `main`. */
export const sourceRegistry = createSourceRegistry(JSON.parse(inject('manifest')))

export const manifest = sourceRegistry.readManifest()
