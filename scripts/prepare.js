/**
 * Installs the dependencies of a clone, and builds it unless `--no-build` is given. npm runs this before it installs or packs the
 * clone, and most npm scripts start with it.
 *
 * npm also runs it for `npm install` in an unpacked tarball, as in `oclif pack`. The tarball is already built, and contains
 * neither the sources nor any other script.
 */
import {existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync} from 'node:fs'
import {dirname, join} from 'node:path'

/**
 * For `npm install -g git+…`, npm 11 runs a nested `npm install` in a temporary clone. That inherits `--global`, and so replaces
 * the package's empty directory with a link to the clone. npm would unpack the package through the link, and delete the clone.
 *
 * @param {string} root
 */
function removeTemporaryLink(root) {
  const {npm_config_cache: cache, npm_config_global_prefix: prefix, _PACOTE_NO_PREPARE_: isNested} = process.env
  // The nested installation still needs its link. The outer one runs this script again.
  if (!cache || !prefix || isNested) return
  /** @param {string} path */
  const resolve = (path) => (existsSync(path) ? realpathSync(path) : undefined)
  const clone = realpathSync(root)
  if (dirname(clone) !== resolve(join(cache, '_cacache/tmp'))) return
  const link = join(prefix, process.platform === 'win32' ? '' : 'lib', 'node_modules/rmqctl')
  if (resolve(link) !== clone || !lstatSync(link).isSymbolicLink()) return
  unlinkSync(link)
  mkdirSync(link)
}

if (existsSync(new URL('../src', import.meta.url))) {
  const {build, install, root} = await import('./setup.js')
  install()
  if (!process.argv.includes('--no-build')) build()
  removeTemporaryLink(root)
}
