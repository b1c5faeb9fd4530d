export interface Section {
  heading: string
  lines: string[]
}

export const section = (heading: string, lines: string[]): Section => ({heading, lines})

/** Substitutes `(none)` for an empty list of lines. */
export const orNone = (lines: string[]): string[] => (lines.length === 0 ? ['(none)'] : lines)

/** Formats sections as in the reports of rabbitmqctl. */
export const formatSections = (sections: readonly Section[], formatHeading = identity, formatLine = identity): string =>
  sections.map(({heading, lines}) => [formatHeading(heading), '', ...lines.map(formatLine)].join('\n')).join('\n\n')

const identity = (text: string) => text
