/**
 * A term prepared for line breaking as in Erlang's pretty printer. A group that does not fit is spread over several
 * lines, each holding as many short items as fit. Throughout this module, columns are 0-based and `closerCount` is the
 * number of closing brackets that directly follow a term.
 */
export type LayoutNode =
  | {kind: 'text'; content: string; width: number}
  | {kind: 'bytes'; parts: string[]; width: number}
  | {kind: 'pair'; key: LayoutNode; value: LayoutNode; width: number}
  // A list, map or tuple. In a tagged tuple, whose first element is an atom, the others are indented past the tag.
  | {kind: 'group'; isTagged: boolean; open: string; items: LayoutNode[]; close: string; width: number}

const lineWidth = 80
/** A column beyond any line. After an element that ends here, the next one starts a new line. */
const endOfLine = Number.POSITIVE_INFINITY

class TooDeep extends Error {}

export function renderFlat(node: LayoutNode): string {
  switch (node.kind) {
    case 'text':
      return node.content
    case 'bytes':
      return `<<${node.parts.join()}>>`
    case 'pair':
      return `${renderFlat(node.key)} => ${renderFlat(node.value)}`
    default:
      return node.open + node.items.map(renderFlat).join() + node.close
  }
}

/**
 * Renders an Erlang term in lines of 80 columns. Tagged tuples, such as `{error,…}`, are indented by the width of their
 * tag; if that reaches too far to the right, by 4, and as a last resort by 1.
 */
export function renderWrapped(root: LayoutNode, column = 0): string {
  for (const indentStep of [undefined, 4]) {
    try {
      return new WrappingRenderer(indentStep).renderNode(root, column, 0)
    } catch (error) {
      if (!(error instanceof TooDeep)) throw error
    }
  }
  return new WrappingRenderer(1).renderNode(root, column, 0)
}

const fits = (width: number, column: number, closerCount: number) => column + width + closerCount < lineWidth - 1

const isShort = (node: LayoutNode): boolean =>
  node.kind === 'text' || (node.kind === 'pair' && isShort(node.key) && isShort(node.value))

class WrappingRenderer {
  readonly #indentStep: number | undefined

  /** @param indentStep how far to indent the elements of a tagged tuple; by default, by the width of its tag */
  constructor(indentStep: number | undefined) {
    this.#indentStep = indentStep
  }

  renderNode(node: LayoutNode, column: number, closerCount: number): string {
    if (node.kind === 'text' || fits(node.width, column, closerCount)) return renderFlat(node)
    if (node.kind === 'bytes') return `<<${renderBytes(node.parts, column + 2, closerCount)}>>`
    if (node.kind === 'pair') {
      const valueColumn = column + (this.#indentStep ?? 4)
      return `${this.renderNode(node.key, column, closerCount)} =>${newlineWithIndent(valueColumn)}${this.renderNode(node.value, valueColumn, closerCount)}`
    }
    const items = node.isTagged
      ? this.#renderTagged(node.items, column, closerCount)
      : this.#renderItems(node.items, column + node.open.length, closerCount)
    return node.open + items + node.close
  }

  #renderTagged([tag, ...rest]: LayoutNode[], column: number, closerCount: number): string {
    if (!tag) return ''
    const tagIndent = tag.width + 2
    const columnAfterTag = column + tagIndent
    if (this.#indentStep !== undefined && this.#indentStep < tagIndent) {
      if (this.#indentStep > 1 && column + this.#indentStep >= lineWidth / 2) throw new TooDeep()
      return renderFlat(tag) + this.#renderRemainingItems(rest, column + this.#indentStep, columnAfterTag, closerCount)
    }
    if (columnAfterTag + 1 >= lineWidth / 2) throw new TooDeep()
    return `${renderFlat(tag)},${this.#renderItems(rest, columnAfterTag, closerCount)}`
  }

  #renderItems([first, ...rest]: LayoutNode[], column: number, closerCount: number): string {
    if (!first) return ''
    const itemCloserCount = rest.length === 0 ? closerCount + 1 : 0
    const endColumn = isShort(first) && fits(first.width, column, itemCloserCount) ? column + first.width : endOfLine
    return (
      this.renderNode(first, column, itemCloserCount) + this.#renderRemainingItems(rest, column, endColumn, closerCount)
    )
  }

  #renderRemainingItems(items: LayoutNode[], column: number, startColumn: number, closerCount: number): string {
    let endColumn = startColumn
    let result = ''
    items.forEach((item, index) => {
      const itemCloserCount = index === items.length - 1 ? closerCount + 1 : 0
      if (isShort(item) && fits(1 + item.width, endColumn, Math.max(itemCloserCount, 1))) {
        result += `,${renderFlat(item)}`
        endColumn += 1 + item.width
      } else {
        result += `,${newlineWithIndent(column)}${this.renderNode(item, column, itemCloserCount)}`
        endColumn = isShort(item) && fits(item.width, column, itemCloserCount) ? column + item.width : endOfLine
      }
    })
    return result
  }
}

function renderBytes(parts: string[], column: number, closerCount: number): string {
  const availableWidth = Math.max(8, lineWidth - 1 - column - closerCount)
  let remainingWidth = availableWidth
  let result = ''
  parts.forEach((part, index) => {
    const piece = index === parts.length - 1 ? part : `${part},`
    if (piece.length > remainingWidth) {
      result += newlineWithIndent(column)
      remainingWidth = availableWidth
    }
    result += piece
    remainingWidth -= piece.length
  })
  return result
}

const newlineWithIndent = (column: number) => `\n${' '.repeat(column)}`
