const barCharacters = {utf8: '▁▂▃▄▅▆▇█', ascii: '_.-=+*#@'}

/** Draws values as a row of bars, oldest first, padded on the left to the width. */
export function drawSparkline(values: readonly number[], width: number, isAscii: boolean): string {
  const characters = isAscii ? barCharacters.ascii : barCharacters.utf8
  const visibleValues = values.slice(-width)
  const max = Math.max(...visibleValues, 1)
  const bars = visibleValues.map(
    (value) => characters[Math.min(characters.length - 1, Math.floor((value / max) * characters.length))],
  )
  return bars.join('').padStart(width)
}

/** Draws values as a bar chart of several rows, scaled to the largest value. */
export function drawChart(values: readonly number[], width: number, height: number, isAscii: boolean): string[] {
  const characters = isAscii ? barCharacters.ascii : barCharacters.utf8
  const visibleValues = values.slice(-width)
  const max = Math.max(...visibleValues, 1)
  return Array.from({length: height}, (_, row) => {
    const floor = height - row - 1
    const bars = visibleValues.map((value) => {
      const level = (value / max) * height - floor
      return level <= 0 ? ' ' : characters[Math.min(characters.length - 1, Math.floor(level * characters.length))]
    })
    return bars.join('')
  })
}
