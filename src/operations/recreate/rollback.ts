import {ToolError} from '../../lib/errors.js'
import type {Item} from './item.js'

/** The broker could not be brought to the old state either. The next run goes on. */
export class Unfinished extends ToolError {}

/** The new object is there, but something did not find room in it and is kept elsewhere. */
export class Surplus extends ToolError {}

/** Another run believes that this one is dead, and goes on with its work. */
export class Overtaken extends ToolError {
  constructor() {
    super(
      'this run did not reach the broker for so long that another one may have taken over: run the command again.',
      'partial',
    )
  }
}

interface Steps {
  replace: () => Promise<void>
  /** Brings the old object back, with all that belongs to it. */
  undo: () => Promise<void>
  /** Whether the new object is there. */
  isReplaced: () => Promise<boolean>
}

/**
 * Replaces an object, or leaves it as it was.
 * @throws ToolError if it is as before; Surplus; Overtaken; Unfinished if the broker is away
 */
export async function replaceOrUndo({kind, name}: Item, {replace, undo, isReplaced}: Steps): Promise<void> {
  try {
    await replace()
  } catch (error) {
    if (!(error instanceof ToolError) || error instanceof Surplus || error instanceof Overtaken) throw error
    const isAsBefore = await undo().then(
      async () => !(await isReplaced()),
      () => undefined,
    )
    if (isAsBefore) throw error
    if (isAsBefore === undefined)
      throw new Unfinished(
        `${error.message} The ${kind} '${name}' is half replaced. Nothing is lost: the next run finishes it.`,
        'partial',
        {cause: error},
      )
  }
}
