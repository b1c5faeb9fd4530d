import {readFileSync} from 'node:fs'
import {join} from 'node:path'

import {root} from './paths.ts'

/** Returns the path of a sample of format version 1. test/data/stored/README.md describes them. */
export const locateSample = (name: string): string => join(root, 'test/data/stored/v1', name)

export const readSample = (name: string): string => readFileSync(locateSample(name), 'utf8')
