import {inject} from 'vitest'

import {isSince, type Release} from '../broker/releases.js'

/** Whether the version under test is this one or newer. */
export const since = (oldest: Release) => isSince(oldest, inject('release'))
