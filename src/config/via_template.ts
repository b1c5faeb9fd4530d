import {basename} from 'node:path'
import {ConfigError} from '../lib/errors.js'
import {shellWords} from '../lib/shell_quote.js'
import {plainWords} from '../lib/shell_split.js'
import type {Sourced} from './layers.js'

/** The words of --via, with the placeholders {node}, {host} and {command}. */
export type Template = readonly string[]

export interface Places {
  node: string
  host: string
}

const place = /\{(\w+)\}/g
const isPlace = (name: string) => name === 'node' || name === 'host' || name === 'command'
const findPlaces = (template: Template) =>
  template.flatMap((word) => [...word.matchAll(place)].map(([, name = '']) => name))

/** Programs that join the words after the host with spaces, and pass them to a shell. */
const shellJoiners = new Set(['ssh', 'autossh', 'slogin', 'rsh'])

/** @throws UsageError or ConfigError for shell syntax, an unknown placeholder, and ssh without {command} */
export function parseTemplate({value, source, layer}: Sourced<string>): Template {
  const words = plainWords(value)
  if (!words) throw layer.refuse(`${source} is run without a shell: put special characters in quotes.`)
  const [program = ''] = words
  if (program === '' || findPlaces([program]).length > 0) throw layer.refuse(`${source} must begin with a program.`)
  const unknown = findPlaces(words).find((name) => !isPlace(name))
  if (unknown !== undefined)
    throw layer.refuse(`${source} has the unknown placeholder {${unknown}}: use {node}, {host} or {command}.`)
  const joins = words.find((word) => shellJoiners.has(basename(word, '.exe')))
  if (joins !== undefined && !findPlaces(words).includes('command'))
    throw new ConfigError(
      `${source} runs ${basename(joins)}, which passes the command to a shell: add {command}, which quotes it, for example 'ssh {host} {command}'.`,
    )
  return words
}

/** Whether the template has {node} or {host}. */
export const namesNode = (template: Template): boolean =>
  findPlaces(template).some((name) => name === 'node' || name === 'host')

/** Replaces the placeholders. {command} becomes one quoted word. Without it, the command is appended word by word. */
export function fillTemplate(template: Template, places: Places, command: readonly string[]): string[] {
  const values = new Map(Object.entries({...places, command: shellWords(command)}))
  const words = template.map((word) => word.replace(place, (text, name: string) => values.get(name) ?? text))
  return findPlaces(template).includes('command') ? words : [...words, ...command]
}
