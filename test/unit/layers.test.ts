import {readdirSync, readFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {fileURLToPath} from 'node:url'

import {describe, expect, it} from 'vitest'

/** The folders and files of `src`, from top to bottom. Each may import only from those below it. */
const layers = [
  'main',
  'commands',
  'fleet',
  'batch',
  'explain',
  'base_commands',
  'completion',
  'screen',
  'migration',
  'provisioning',
  'replacing',
  'rabbitmqadmin',
  'help',
  'backup',
  'moving',
  'tracing',
  'findings',
  'views',
  'arguments',
  'doctor',
  'api',
  'node_tools',
  'http',
  'settings',
  'command_line',
  'output',
  'erlang',
  'errors',
]

const source = fileURLToPath(new URL('../../src', import.meta.url))
const files = readdirSync(source, {recursive: true, encoding: 'utf8'})
  .map((file) => file.replaceAll('\\', '/'))
  .filter((file) => file.endsWith('.ts'))

const layerOf = (file: string) => layers.indexOf(file.replace(/\.ts$/, '').split('/', 1)[0] ?? '')

/** Lists the files of `src` that a file imports, including imports of types. */
const importsOf = (file: string) =>
  [...readFileSync(join(source, file), 'utf8').matchAll(/(?:from|import|import\()\s*'(\.[^']+)\.js'/g)].map(
    ([, path = '']) => `${join(dirname(file), path)}.ts`,
  )

const graph = new Map(files.map((file) => [file, importsOf(file).filter((path) => files.includes(path))]))

/** Returns the files along the first import circle, or nothing. */
function findCircle(): string[] {
  const done = new Set<string>()
  const walk = (file: string, way: string[]): string[] => {
    if (way.includes(file)) return [...way.slice(way.indexOf(file)), file]
    if (done.has(file)) return []
    for (const next of graph.get(file) ?? []) {
      const circle = walk(next, [...way, file])
      if (circle.length > 0) return circle
    }
    done.add(file)
    return []
  }
  return files.map((file) => walk(file, [])).find((circle) => circle.length > 0) ?? []
}

describe('the imports of src', () => {
  it('know the layer of every file', () => {
    expect(files.filter((file) => layerOf(file) === -1)).toEqual([])
  })

  it('point down the layers, and never from one command to another', () => {
    const isUpward = (from: string, to: string) =>
      layerOf(to) < layerOf(from) || (layerOf(to) === layerOf(from) && from.startsWith('commands/'))
    const upward = [...graph].flatMap(([from, all]) =>
      all.filter((to) => isUpward(from, to)).map((to) => `${from} imports ${to}`),
    )
    expect(upward).toEqual([])
  })

  it('lead to the API only through src/api/', () => {
    const mayAsk = /^(api|rabbitmqadmin)\//
    const asks = /\bhttp\.(get|list|put|post|delete)[<(]/
    expect(files.filter((file) => !mayAsk.test(file) && asks.test(readFileSync(join(source, file), 'utf8')))).toEqual(
      [],
    )
  })

  it('contain no circle', () => {
    expect(findCircle()).toEqual([])
  })
})
