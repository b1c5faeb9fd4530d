/**
 * Installs the dependencies of a clone and builds it. npm runs this before it installs or packs the clone.
 *
 * npm also runs it for `npm install` in an unpacked tarball, as in `oclif pack`. The tarball is already built, and contains
 * neither the sources nor any other script.
 */
import {existsSync} from 'node:fs'

if (existsSync(new URL('../src', import.meta.url))) {
  const {build, install} = await import('./setup.js')
  install()
  build()
}
