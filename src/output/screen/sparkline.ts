const marks = {utf8: '▁▂▃▄▅▆▇█', ascii: '_.-=+*#@'}

/** Draws numbers as a row of bars, the oldest first. Missing ones are blank. */
export function sparkline(values: readonly number[], width: number, isAscii: boolean): string {
  const all = isAscii ? marks.ascii : marks.utf8
  const shown = values.slice(-width)
  const most = Math.max(...shown, 1)
  const bars = shown.map((value) => all[Math.min(all.length - 1, Math.floor((value / most) * all.length))])
  return bars.join('').padStart(width)
}

/** Draws numbers as a chart of several rows, with the greatest number on the left of the first one. */
export function chart(values: readonly number[], width: number, height: number, isAscii: boolean): string[] {
  const all = isAscii ? marks.ascii : marks.utf8
  const shown = values.slice(-width)
  const most = Math.max(...shown, 1)
  return Array.from({length: height}, (_, row) => {
    const floor = height - row - 1
    const bars = shown.map((value) => {
      const level = (value / most) * height - floor
      return level <= 0 ? ' ' : all[Math.min(all.length - 1, Math.floor(level * all.length))]
    })
    return bars.join('')
  })
}
