import {Atom, Float, type Row, type Term, TermMap, Tuple} from '../../../src/lib/erlang/term.ts'
import type {FormatOptions} from '../../../src/output/formatters/formatter.ts'

export const atom = (name: string) => new Atom(name)
export const float = (value: number) => new Float(value)
export const tuple = (...elements: Term[]) => new Tuple(elements)
export const map = (object: Record<string, Term>) => new TermMap(Object.entries(object))
export const longstr = (key: string, value: string) => tuple(key, atom('longstr'), value)
export const pair = (key: string, value: Term) => tuple(atom(key), value)
export const row = (columns: Record<string, Term>): Row => Object.entries(columns)
export const range = (from: number, to: number) => Array.from({length: to - from + 1}, (_, index) => from + index)

export const pipeOptions: FormatOptions = {headers: true, padToHeader: false, terminal: false, color: false}
export const terminalOptions: FormatOptions = {...pipeOptions, terminal: true}

/** Text that would make a terminal clear the screen, ring the bell, change the text direction, and break the line. */
export const unsafeText = 'a\u001b[2Jb\u0007\u009bc\u007f\u202ed\u061c\te\nf'
