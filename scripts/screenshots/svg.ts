import {type Color, createAnsiSequenceParser, createColorPalette, type ParseToken} from 'ansi-sequence-parser'

/** The image has an opaque background, so that it is readable on light and dark pages. */
const [backgroundColor, borderColor, textColor] = ['#161b22', '#30363d', '#e6edf3']

const palette = createColorPalette({
  black: '#484f58',
  red: '#ff7b72',
  green: '#3fb950',
  yellow: '#d29922',
  blue: '#58a6ff',
  magenta: '#bc8cff',
  cyan: '#39c5cf',
  white: '#b1bac4',
  brightBlack: '#6e7681',
  brightRed: '#ffa198',
  brightGreen: '#56d364',
  brightYellow: '#e3b341',
  brightBlue: '#79c0ff',
  brightMagenta: '#d2a8ff',
  brightCyan: '#56d4dd',
  brightWhite: '#ffffff',
})

const cell = {width: 8.4, height: 19}
const margin = 16

const escapeXml = (raw: string) => raw.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`)

const resolveColor = (color: Color | null, fallback: string) => (color ? palette.value(color) : fallback)

/**
 * Draws text of one style. Each run of words gets an explicit position and width, because fonts differ between viewers.
 */
function drawToken(
  {value, foreground, background: tokenBackground, decorations}: ParseToken,
  column: number,
  row: number,
) {
  const x = (columnIndex: number) => (margin + columnIndex * cell.width).toFixed(1)
  const y = margin + row * cell.height
  const formatWidth = (characters: string) => ([...characters].length * cell.width).toFixed(1)
  const colors = [resolveColor(foreground, textColor), resolveColor(tokenBackground, backgroundColor)]
  const [textFill, boxFill] = decorations.has('reverse') ? colors.reverse() : colors
  const style = [
    textFill !== textColor && ` fill="${textFill}"`,
    decorations.has('bold') && ' font-weight="bold"',
    decorations.has('dim') && ' opacity="0.6"',
  ]
  const attributes = style.filter(Boolean).join('')
  const textElements = [...value.matchAll(/\S+(?: \S+)*/g)].map(({0: word, index}) => {
    const position = `x="${x(column + [...value.slice(0, index)].length)}" y="${y + 14}"`
    return `<text ${position} textLength="${formatWidth(word)}"${attributes}>${escapeXml(word)}</text>`
  })
  const box = `<rect x="${x(column)}" y="${y}" width="${formatWidth(value)}" height="${cell.height}" fill="${boxFill}"/>`
  return [...(boxFill === backgroundColor ? [] : [box]), ...textElements]
}

/** Renders a screen, given as text with ANSI escape sequences, as an SVG with real text. */
export function renderSvg(screen: string, title: string): string {
  const parser = createAnsiSequenceParser()
  let columns = 0
  const shapes = screen.split('\n').flatMap((line, row) => {
    let column = 0
    return parser.parse(line).flatMap((token) => {
      const elements = drawToken(token, column, row)
      column += [...token.value].length
      if (elements.length > 0) columns = Math.max(columns, column)
      return elements
    })
  })
  const width = Math.ceil(columns * cell.width) + 2 * margin
  const height = screen.split('\n').length * cell.height + 2 * margin
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" aria-labelledby="title">
<title id="title">${escapeXml(title)}</title>
<rect x="0.5" y="0.5" width="${width - 1}" height="${height - 1}" rx="8" fill="${backgroundColor}" stroke="${borderColor}"/>
<g fill="${textColor}" font-family="ui-monospace, SFMono-Regular, Menlo, Consolas, 'DejaVu Sans Mono', monospace" font-size="14">
${shapes.join('\n')}
</g>
</svg>
`
}
