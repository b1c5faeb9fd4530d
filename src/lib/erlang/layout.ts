/**
 * Breaks lines like Erlang's pretty printer. Columns count from 0. `closers` is the number of brackets that follow the
 * last character of a term. A group that does not fit is spread over several lines, with as many short items on a line
 * as fit.
 */
export type Node = Text | Bytes | Pair | Group

interface Text {
  kind: 'text'
  content: string
  width: number
}

interface Bytes {
  kind: 'bytes'
  parts: string[]
  width: number
}

interface Pair {
  kind: 'pair'
  key: Node
  value: Node
  width: number
}

/** A list, map or tuple. If the first element of a tuple is an atom, the others are indented behind it. */
interface Group {
  kind: 'group'
  tagged: boolean
  open: string
  items: Node[]
  close: string
  width: number
}

const lineWidth = 80
/** The position after an item that must be the last one on its line. */
const endOfLine = Number.POSITIVE_INFINITY

class TooDeep extends Error {}

export function flat(node: Node): string {
  switch (node.kind) {
    case 'text':
      return node.content
    case 'bytes':
      return `<<${node.parts.join()}>>`
    case 'pair':
      return `${flat(node.key)} => ${flat(node.value)}`
    default:
      return node.open + node.items.map(flat).join() + node.close
  }
}

/** Indents by the length of a tuple's first atom. If that goes too far to the right, indents by 4, and at last by 1. */
export function arrange(root: Node, column = 0): string {
  for (const step of [undefined, 4]) {
    try {
      return place(root, column, 0, step)
    } catch (error) {
      if (!(error instanceof TooDeep)) throw error
    }
  }
  return place(root, column, 0, 1)
}

const fits = (width: number, column: number, closers: number) => column + width + closers < lineWidth - 1

const isShort = (node: Node): boolean =>
  node.kind === 'text' || (node.kind === 'pair' && isShort(node.key) && isShort(node.value))

function place(node: Node, column: number, closers: number, step: number | undefined): string {
  if (node.kind === 'text' || fits(node.width, column, closers)) return flat(node)
  if (node.kind === 'bytes') return `<<${placeBytes(node.parts, column + 2, closers)}>>`
  if (node.kind === 'pair') {
    const inner = column + (step ?? 4)
    return `${place(node.key, column, closers, step)} =>${newLine(inner)}${place(node.value, inner, closers, step)}`
  }
  const items = node.tagged
    ? placeTagged(node.items, column, closers, step)
    : placeSeries(node.items, column + node.open.length, closers, step)
  return node.open + items + node.close
}

function placeTagged([tag, ...rest]: Node[], column: number, closers: number, step: number | undefined): string {
  if (!tag) return ''
  const natural = tag.width + 2
  const after = column + natural
  if (step !== undefined && step < natural) {
    if (step > 1 && column + step >= lineWidth / 2) throw new TooDeep()
    return flat(tag) + placeFollowing(rest, column + step, after, closers, step)
  }
  if (after + 1 >= lineWidth / 2) throw new TooDeep()
  return `${flat(tag)},${placeSeries(rest, after, closers, step)}`
}

function placeSeries([first, ...rest]: Node[], column: number, closers: number, step: number | undefined): string {
  if (!first) return ''
  const inside = rest.length === 0 ? closers + 1 : 0
  const end = isShort(first) && fits(first.width, column, inside) ? column + first.width : endOfLine
  return place(first, column, inside, step) + placeFollowing(rest, column, end, closers, step)
}

/**
 * Places the items after the first: on the same line if they are short and fit, otherwise on a new line at `column`.
 */
function placeFollowing(
  items: Node[],
  column: number,
  position: number,
  closers: number,
  step: number | undefined,
): string {
  let end = position
  let result = ''
  items.forEach((item, index) => {
    const inside = index === items.length - 1 ? closers + 1 : 0
    if (isShort(item) && fits(1 + item.width, end, Math.max(inside, 1))) {
      result += `,${flat(item)}`
      end += 1 + item.width
    } else {
      result += `,${newLine(column)}${place(item, column, inside, step)}`
      end = isShort(item) && fits(item.width, column, inside) ? column + item.width : endOfLine
    }
  })
  return result
}

function placeBytes(parts: string[], column: number, closers: number): string {
  const room = Math.max(8, lineWidth - 1 - column - closers)
  let left = room
  let result = ''
  parts.forEach((part, index) => {
    const piece = index === parts.length - 1 ? part : `${part},`
    if (piece.length > left) {
      result += newLine(column)
      left = room
    }
    result += piece
    left -= piece.length
  })
  return result
}

const newLine = (column: number) => `\n${' '.repeat(column)}`
