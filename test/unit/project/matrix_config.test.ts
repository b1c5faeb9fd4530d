import {existsSync, readdirSync} from 'node:fs'
import {join} from 'node:path'

import {globSync} from 'tinyglobby'
import {expect, it} from 'vitest'

import matrix, {suiteProjects} from '../../../vitest.matrix.config.ts'
import {root} from '../../helpers/paths.ts'

const projects = suiteProjects.map(({test}) => test)

it('the matrix restricts only files that exist', () => {
  const excluded = new Set(projects.flatMap(({exclude}) => exclude))
  expect([...excluded].filter((file) => !file.includes('*') && !existsSync(join(root, file)))).toEqual([])
})

it('every test file runs in npm test or in the matrix', () => {
  const list = (include: string[], ignore: string[] = []) => globSync(include, {cwd: root, ignore})
  const allProjects = matrix.test?.projects as {test: {include: string[]; exclude?: string[]}}[]
  const inMatrix = new Set(allProjects.flatMap(({test}) => list(test.include, test.exclude)))
  expect(list(['test/**/*.test.ts'], ['test/{checks,unit,commands}/**']).filter((file) => !inMatrix.has(file))).toEqual(
    [],
  )
})

it('every safety test is in the directory of a feature', () => {
  const entries = readdirSync(join(root, 'test/safety'), {withFileTypes: true})
  expect(entries.filter((entry) => entry.isFile()).map(({name}) => name)).toEqual([])
})
