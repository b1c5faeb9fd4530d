// As tests, the checks use the processors while the integration tests wait for the broker.
import {join} from 'node:path'

import {spawnSync} from 'cross-spawn'
import {expect, it} from 'vitest'

import {root} from '../helpers/paths.ts'

const argsByCommand = {
  biome: ['check', '--error-on-warnings', '.'],
  knip: ['--cache'],
  oxlint: [],
  tsc: ['--noEmit', '--incremental', '--tsBuildInfoFile', 'node_modules/.cache/tsc/tsconfig.tsbuildinfo'],
}

it.each(Object.entries(argsByCommand))('%s finds nothing', (command, args) => {
  const {status, stdout, stderr} = spawnSync(join(root, 'node_modules/.bin', command), args, {
    cwd: root,
    encoding: 'utf8',
  })
  expect(status, `${stdout}${stderr}`).toBe(0)
})
