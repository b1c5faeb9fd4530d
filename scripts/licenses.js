import {readdirSync, readFileSync} from 'node:fs'
import {join, relative} from 'node:path'

export const separator = `\n${'-'.repeat(80)}\n\n`

/** The texts for packages that ship none, and for the code that a package embeds, by the name of the package. */
const additions = {
  '@cfworker/json-schema': () => formatMit('Jeremy Danyow'),
  undici: () => `undici contains llhttp (MIT)\n\n${formatMit('Fedor Indutny, 2018')}`,
}

/** These are under the same terms as rmqctl. */
const formatMit = (holder) =>
  readFileSync(new URL('../LICENSE', import.meta.url), 'utf8')
    .trim()
    .replace(/^Copyright .*$/m, `Copyright (c) ${holder}`)

/**
 * Collects the licences of the packages in a bundle, which must be distributed with it.
 *
 * @param chunks the output of rolldown
 * @throws Error if a package has no licence text
 */
export function collectLicenses(root, chunks) {
  const inputs = chunks.flatMap(({modules = {}}) =>
    Object.entries(modules).flatMap(([path, {renderedLength}]) => (renderedLength > 0 ? [relative(root, path)] : [])),
  )
  const findPackage = (path) => /^(?:[^:]*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path.replaceAll('\\', '/')) ?? []
  const directories = [...new Set(inputs.flatMap(findPackage))].sort()
  if (directories.length === 0) throw new Error('No package was found in the bundle.')
  return directories.map((directory) => readLicense(join(root, directory))).join(separator)
}

function readLicense(directory) {
  const {name, version, license} = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))
  const file = readdirSync(directory).find((entry) => /^licen[cs]e/i.test(entry))
  const texts = [file && readFileSync(join(directory, file), 'utf8').trim(), additions[name]?.()].filter(Boolean)
  if (texts.length === 0) throw new Error(`${name} has no licence text: add it to scripts/licenses.js.`)
  return `${name} ${version} (${license})\n\n${texts.join('\n\n')}\n`
}
