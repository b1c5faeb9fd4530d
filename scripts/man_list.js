/**
 * Sets `man` in package.json to the main manual pages or, with `--all`, to every page of the build. `npm pack` runs this
 * script before and after it packs, because npm installs only the listed pages from a tarball and ignores `directories.man`.
 */
import {readdirSync, readFileSync, renameSync, writeFileSync} from 'node:fs'

const pages = process.argv.includes('--all') ? readdirSync('dist/man').sort() : ['rmqctl.1', 'rmqctl.toml.5']
const pjson = JSON.parse(readFileSync('package.json', 'utf8'))
pjson.man = pages.map((page) => `dist/man/${page}`)

// rmqctl reads package.json when it starts, and must not find it half written.
const temporaryFile = `package.json.${process.pid}`
writeFileSync(temporaryFile, `${JSON.stringify(pjson, undefined, 2)}\n`)
renameSync(temporaryFile, 'package.json')
