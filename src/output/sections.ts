/** A label and its value, which is empty or `undefined` if it is unknown. */
export type Field = readonly [label: string, value: string | number | undefined]

/** Text, or fields that are printed as `label: value, label: value`. */
export type Line = string | readonly Field[]

/** Creates a line of a report that is printed as `label: value`. */
export const field = (...labelAndValue: Field): Line => [labelAndValue]

export const isUnknown = ([, value]: Field): boolean => (value ?? '') === ''

const formatLine = (line: Line): string =>
  typeof line === 'string'
    ? line
    : line.map(([label, value]) => `${label}: ${isUnknown([label, value]) ? 'unknown' : value}`).join(', ')

export interface Section {
  heading: string
  lines: Line[]
}

export const section = (heading: string, lines: Line[]): Section => ({heading, lines})

/** Substitutes `(none)` for an empty list of lines. */
export const orNone = (lines: string[]): string[] => (lines.length === 0 ? ['(none)'] : lines)

/** Formats sections as in the reports of rabbitmqctl. */
export const formatSections = (sections: readonly Section[], formatHeading = identity, escapeLine = identity): string =>
  sections
    .map(({heading, lines}) =>
      [formatHeading(heading), '', ...lines.map((line) => escapeLine(formatLine(line)))].join('\n'),
    )
    .join('\n\n')

const identity = (text: string) => text
