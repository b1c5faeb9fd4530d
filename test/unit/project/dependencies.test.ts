import {mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {minVersion, satisfies} from 'semver'
import {describe, expect, it, onTestFinished} from 'vitest'
import {collectLicenses} from '../../../scripts/licenses.ts'
import {root} from '../../helpers/paths.ts'

const read = (file: string) => readFileSync(join(root, file), 'utf8')
const licenses = read('dist/THIRD_PARTY_LICENSES.txt')
const bundled = [...licenses.matchAll(/^(\S+) (\d+\.\d+\.\d+) \(/gm)].map(([, name, version]) => `${name}@${version}`)

describe.each(['package-lock.json', 'packaging/package-lock.json'])('the packages in %s', (file) => {
  const locked = Object.entries<{engines?: {node?: string}; deprecated?: string}>(JSON.parse(read(file)).packages)

  it('support the oldest Node.js that rmqctl supports', () => {
    const oldest = String(minVersion(JSON.parse(read('package.json')).engines.node))
    const unsupported = locked.filter(([, {engines}]) => !satisfies(oldest, engines?.node ?? '*'))
    expect(unsupported.map(([path]) => path)).toEqual([])
  })

  it('are not deprecated', () => {
    expect(locked.length).toBeGreaterThan(1)
    expect(locked.filter(([, {deprecated}]) => deprecated).map(([path]) => path)).toEqual([])
  })
})

it('allowScripts names every package with an install script, because npm warns about the others', () => {
  const locked = Object.entries<{hasInstallScript?: true}>(JSON.parse(read('package-lock.json')).packages)
  const names = locked.flatMap(([path, {hasInstallScript}]) =>
    hasInstallScript ? path.split('node_modules/').at(-1) : [],
  )
  expect(Object.keys(JSON.parse(read('package.json')).allowScripts)).toEqual(names)
})

describe('the packages in the bundle', () => {
  it('include all dependencies, in exactly their versions', () => {
    const dependencies = Object.entries(JSON.parse(read('package.json')).dependencies)
    expect(bundled).toEqual(expect.arrayContaining(dependencies.map(([name, version]) => `${name}@${version}`)))
  })

  it('are all visible to npm audit --omit=dev', () => {
    const locked = Object.entries<{version: string; dev?: true}>(JSON.parse(read('package-lock.json')).packages)
    const production = locked.flatMap(([path, {version, dev}]) =>
      dev ? [] : `${path.split('node_modules/').at(-1)}@${version}`,
    )
    expect(production).toEqual(expect.arrayContaining(bundled))
  })

  it('come with the licences that their own files lack', () => {
    expect(licenses).toContain('Copyright (c) Jeremy Danyow')
    expect(licenses).toContain('undici contains llhttp (MIT)')
    expect(licenses).toContain('@cfworker/json-schema contains code from Ajv (MIT)')
  })

  it.each(['undici/lib/web/fetch/LICENSE', 'rolldown/LICENSE', '@cfworker/json-schema/src/UNICODE-LICENSE.txt'])(
    'come with the copyright notice in %s',
    (file) => {
      expect(licenses).toContain(/^Copyright .*/m.exec(read(`node_modules/${file}`))?.[0])
    },
  )

  it('fail the build if one has no licence text', () => {
    const project = mkdtempSync(join(tmpdir(), 'rmqctl-licenses-'))
    onTestFinished(() => rmSync(project, {recursive: true}))
    const directory = join(project, 'node_modules/bare')
    mkdirSync(directory, {recursive: true})
    writeFileSync(join(directory, 'package.json'), '{"name": "bare"}')
    writeFileSync(join(directory, 'LICENSE'), '\n')
    const chunks = [{fileName: 'main.cjs', modules: {[join(directory, 'index.js')]: {renderedLength: 1}}}]
    expect(() => collectLicenses(project, chunks)).toThrow('bare has no licence text')
  })
})
