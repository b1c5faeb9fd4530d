import {existsSync, readdirSync} from 'node:fs'
import {join} from 'node:path'

import {expect, it} from 'vitest'

import {suiteProjects} from '../../../vitest.matrix.config.js'
import {root} from '../../helpers/paths.js'

const projects = suiteProjects.map(({test}) => test)

it('the matrix restricts only files that exist', () => {
  const excluded = new Set(projects.flatMap(({exclude}) => exclude))
  expect([...excluded].filter((file) => !file.includes('*') && !existsSync(join(root, file)))).toEqual([])
})

it('every safety test is in the directory of a feature', () => {
  const entries = readdirSync(join(root, 'test/safety'), {withFileTypes: true})
  expect(entries.filter((entry) => entry.isFile()).map(({name}) => name)).toEqual([])
})
