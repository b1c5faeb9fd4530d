import {readdirSync, readFileSync} from 'node:fs'
import {join, relative} from 'node:path'

/** A file of the bundle. Assets have no modules. */
interface Chunk {
  fileName: string
  modules?: Record<string, {renderedLength: number}>
}

const separator = `\n${'-'.repeat(80)}\n\n`

/** Copyright holders of MIT-licensed packages that ship no licence file. */
const missingHolders: Record<string, string> = {'@cfworker/json-schema': 'Jeremy Danyow'}

/** MIT-licensed code that a package embeds but does not credit in its top-level licence file, with its copyright holder. */
const embeddedCode: Record<string, Record<string, string>> = {
  '@cfworker/json-schema': {
    'code from Ajv': '2015-2017 Evgeny Poberezkin',
    'code from Punycode.js': 'Mathias Bynens',
    'a regular expression for URLs': '2010-2013 Diego Perini',
  },
  undici: {
    llhttp: 'Fedor Indutny, 2018',
    'an implementation of fetch': '2020 Ethan Arrowood',
    'code from formdata-polyfill': 'Jimmy Wärting',
    'code from fetch-blob': '2019 David Frank',
    'code from Node.js': 'Node.js contributors',
  },
}

/** The files of a package with the licences of embedded data. */
const embeddedLicenses: Record<string, string[]> = {'@cfworker/json-schema': ['src/UNICODE-LICENSE.txt']}

/** The bundler adds these helpers, which belong to no package in the bundle. */
const bundlerCode = {
  'runtime helpers from rolldown': '2024-present VoidZero Inc. & Contributors',
  'runtime helpers derived from esbuild': '2020 Evan Wallace',
}

const formatEmbedded = (container: string, parts: Record<string, string> = {}) =>
  Object.entries(parts).map(([part, holder]) => `${container} contains ${part} (MIT)\n\n${formatMit(holder)}`)

/** Returns the MIT licence text with another copyright holder. */
const formatMit = (holder: string) =>
  readFileSync(new URL('../LICENSE', import.meta.url), 'utf8')
    .trim()
    .replace(/^Copyright .*$/m, `Copyright (c) ${holder}`)

/**
 * Collects the licences of the packages in a bundle, which must be distributed with it.
 *
 * @param chunks the output of rolldown
 * @throws Error if a package has no licence text
 */
export function collectLicenses(root: string, chunks: readonly Chunk[]): string {
  const inputs = chunks.flatMap(({modules = {}}) =>
    Object.entries(modules).flatMap(([path, {renderedLength}]) => (renderedLength > 0 ? [relative(root, path)] : [])),
  )
  const findPackage = (path: string) =>
    /^(?:[^:]*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path.replaceAll('\\', '/')) ?? []
  const directories = [...new Set(inputs.flatMap(findPackage))].sort()
  if (directories.length === 0) throw new Error('No package was found in the bundle.')
  const packages = directories.map((directory) => readLicense(join(root, directory)))
  return [...packages, `${formatEmbedded('The bundle', bundlerCode).join('\n\n')}\n`].join(separator)
}

function readLicense(directory: string): string {
  const {name, version, license} = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))
  const file = readdirSync(directory).find((entry) => /^licen[cs]e/i.test(entry))
  const holder = missingHolders[name]
  const text = file ? readFileSync(join(directory, file), 'utf8').trim() : holder && formatMit(holder)
  if (!text) throw new Error(`${name} has no licence text: add it to scripts/licenses.ts.`)
  const embedded = (embeddedLicenses[name] ?? []).map((path) => readFileSync(join(directory, path), 'utf8').trim())
  const texts = [text, ...formatEmbedded(name, embeddedCode[name]), ...embedded]
  return `${name} ${version} (${license})\n\n${texts.join('\n\n')}\n`
}
