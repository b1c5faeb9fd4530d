import {isTooDeep} from '../../lib/json.js'

/**
 * Describes why a text is not JSON. It quotes at most a few characters, since the value may be secret. `JSON.parse` would
 * quote more, and omit the position.
 */
export async function describeSyntaxError(text: string): Promise<string> {
  if (isTooDeep(text)) return 'it is nested too deeply'
  const {parse} = await import('lossless-json')
  try {
    parse(text, undefined, {onDuplicateKey: ({newValue}) => newValue})
    return 'it cannot be read'
  } catch (error) {
    return (error as Error).message.replace(/at position (\d+)$/, (_, index) => `at character ${Number(index) + 1}`)
  }
}
