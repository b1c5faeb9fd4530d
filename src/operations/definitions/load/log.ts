import {ProblemList} from '../../../lib/errors.ts'
import type {DocumentPath} from '../kinds/values.ts'
import type {DesiredItem} from './desired_state.ts'
import type {DefinitionsDocument} from './documents.ts'
import {formatLocation} from './naming.ts'

const maxShownProblems = 20

/** Collects the problems and warnings of definitions files, so that one run reports all of them with their locations. */
export class LoadLog {
  /** The warnings, as sentences without a full stop. */
  readonly notes: string[] = []
  readonly #problems: string[] = []

  async addNote(document: DefinitionsDocument, path: DocumentPath, message: string): Promise<void> {
    this.notes.push(`${await formatLocation(document, path)}: ${message}`)
  }

  async addItemNote({where}: DesiredItem, message: string): Promise<void> {
    this.notes.push(`${await where()}: ${message}`)
  }

  async addProblem(document: DefinitionsDocument, path: DocumentPath, message: string): Promise<void> {
    this.#problems.push(`${await formatLocation(document, path)}: ${message}.`)
  }

  async addItemProblem({where}: DesiredItem, message: string): Promise<void> {
    this.#problems.push(`${await where()}: ${message}.`)
  }

  /** Throws a ToolError (65) if any problems were logged. */
  assertNoProblems(): void {
    const {length} = this.#problems
    if (length === 0) return
    const lines = this.#problems.slice(0, maxShownProblems)
    if (length > lines.length) lines.push(`and ${length - lines.length} more.`)
    throw new ProblemList(lines)
  }
}
