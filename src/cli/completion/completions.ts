/** A token that can be inserted at the cursor. */
export interface CompletionCandidate {
  value: string
  summary?: string | undefined
}

/** The completions at the cursor. */
export interface Completions {
  candidates: readonly CompletionCandidate[]
  /** Whether the shell may complete file names. */
  allowsFiles?: boolean
  /** Whether the candidates are incomplete tokens, so that no space is appended. */
  isPartial?: boolean
}
