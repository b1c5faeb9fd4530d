/**
 * npm runs this in a clone: before it installs the program from there, and before it packs it. It installs the packages that the
 * build needs, and builds.
 *
 * While npm packs, package.json lists the manual pages, since npm installs only those. Afterwards, `postpack` removes the list.
 */
import {readdirSync, readFileSync, writeFileSync} from 'node:fs'

import {build, inRoot, install} from './setup.js'

install()
build()
if (['pack', 'publish'].includes(process.env.npm_command ?? '')) {
  const file = inRoot('package.json')
  const man = readdirSync(inRoot('dist/man')).map((name) => `dist/man/${name}`)
  writeFileSync(file, `${JSON.stringify({...JSON.parse(readFileSync(file, 'utf8')), man}, null, 2)}\n`)
}
