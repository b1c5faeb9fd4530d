import assert from 'node:assert'
import {globSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {root} from './paths.ts'

const directory = join(root, 'src')

/** The text of each file in `src`, by its path there, such as `lib/json.ts`. */
export const sourceFiles: ReadonlyMap<string, string> = new Map(
  globSync('**/*.ts', {cwd: directory}).map((file) => [
    file.replaceAll('\\', '/'),
    readFileSync(join(directory, file), 'utf8'),
  ]),
)

// A scan of no files would find no violation.
assert(sourceFiles.has('lib/json.ts'), `found no source files in ${directory}`)

/** Returns the sorted paths of the files in `src` whose text matches. */
export const findSources = (pattern: RegExp): string[] =>
  [...sourceFiles].flatMap(([file, text]) => (pattern.test(text) ? [file] : [])).sort()
