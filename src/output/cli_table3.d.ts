declare module 'cli-table3/src/utils.js' {
  /** The width of the longest line of a text, without colour codes. */
  export function strlen(text: string): number
}
