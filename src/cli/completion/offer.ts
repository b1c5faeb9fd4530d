/** A word that can stand at the cursor. */
export interface Candidate {
  value: string
  summary?: string | undefined
}

/** What can follow. */
export interface Offer {
  candidates: readonly Candidate[]
  /** Whether the shell may offer its own files. */
  isFile?: boolean
  /** Whether the word goes on after the answer, so that no space follows. */
  isOpen?: boolean
}
