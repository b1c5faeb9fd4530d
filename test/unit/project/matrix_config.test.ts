import {globSync, readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'

import {expect, it} from 'vitest'

import matrix, {readDeclaredVersions} from '../../../vitest.matrix.config.ts'
import {root} from '../../helpers/paths.ts'

const list = (include: string[], exclude: string[] = []) => globSync(include, {cwd: root, exclude})
const allProjects = matrix.test?.projects as {test: {name: string; include: string[]; exclude?: string[]}}[]

it('a test file runs on exactly the versions that it declares', () => {
  const declaring = list(['test/**/*.test.ts']).filter((file) =>
    /^\/\/ ?@versions/m.test(readFileSync(join(root, file), 'utf8')),
  )
  expect(declaring).toContain('test/cluster/mirrors.test.ts')
  const runs = allProjects.map(({test}) => ({
    version: test.name.split(' ')[0],
    files: list(test.include, test.exclude),
  }))
  for (const file of declaring) {
    const versions = runs.filter(({files}) => files.includes(file)).map(({version}) => version)
    expect(versions.sort(), file).toEqual(readDeclaredVersions(file)?.sort())
  }
})

it('every test file runs in npm test or in the matrix', () => {
  const inMatrix = new Set(allProjects.flatMap(({test}) => list(test.include, test.exclude)))
  const files = list(['test/**/*.test.ts'], ['test/{checks,unit,commands}/**'])
  expect(files).not.toEqual([])
  expect(files.filter((file) => !inMatrix.has(file))).toEqual([])
})

it('every safety test is in the directory of a feature', () => {
  const entries = readdirSync(join(root, 'test/safety'), {withFileTypes: true})
  expect(entries.filter((entry) => entry.isFile()).map(({name}) => name)).toEqual([])
})
