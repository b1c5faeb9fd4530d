/** Formats a Markdown table in which all columns but the first are right-aligned. */
export function formatTable(header: readonly string[], rows: ReadonlyArray<readonly string[]>): string {
  const formatRow = (cells: readonly string[]) => `| ${cells.join(' | ')} |`
  return [formatRow(header), `|---|${'---:|'.repeat(header.length - 1)}`, ...rows.map(formatRow)].join('\n')
}

export const formatAsMs = (seconds: number) => `${(seconds * 1000).toFixed(0)} ms`

export const formatRatio = (numerator: number, denominator: number) => `${(numerator / denominator).toFixed(2)} ×`

export const formatMegabytes = (megabytes: number) => `${Math.round(megabytes)} MB`
