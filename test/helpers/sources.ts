import {inject} from 'vitest'

import {createSourceRegistry} from '../../scripts/sources.js'

/** The commands in `src`, for `main`. */
export const sources = createSourceRegistry(JSON.parse(inject('manifest')))

export const manifest = sources.readManifest()
