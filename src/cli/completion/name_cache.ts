import {createHash} from 'node:crypto'
import {mkdir, readdir, rename, rm, stat, writeFile} from 'node:fs/promises'
import {homedir} from 'node:os'
import {dirname, isAbsolute, join} from 'node:path'
import {findTrustProblem} from '../../lib/file_owners.js'
import {readTextFile} from '../../output/input.js'

const freshMs = 30_000
const failureMs = 10_000
const oldMs = 24 * 3600 * 1000

/** The names that begin with a text, and when the broker returned them, in milliseconds. */
interface Answer {
  names: readonly string[]
  askedAt: number
}

interface Entry {
  /** By the text that the names begin with. */
  answers: Record<string, Answer>
  /** When the broker last failed to answer. */
  failedAt: number
}

/** How many answers are kept for one kind of objects. */
const mostAnswers = 50

/** The names of one kind of objects on the broker, in a file that only the user can read. */
export class NameCache {
  private constructor(
    private readonly file: string | undefined,
    private readonly entry: Entry,
  ) {}

  /** @param question everything but the beginning of a name that the answers depend on; only its hash is stored */
  static async open(env: NodeJS.ProcessEnv, question: string): Promise<NameCache> {
    const xdg = env.XDG_CACHE_HOME
    const caches = xdg && isAbsolute(xdg) ? xdg : join(env.HOME || homedir(), '.cache')
    const file = join(caches, 'rmqctl', 'names', createHash('sha256').update(question).digest('hex'))
    const unknown = {answers: {}, failedAt: 0}
    // Root may have the home of another user, who must not lead it to other files.
    if (await findTrustProblem(file)) return new NameCache(undefined, unknown)
    const text = await readTextFile(file).catch(() => '')
    return new NameCache(file, parse(text) ?? unknown)
  }

  /** The names that begin with a text, as the broker knew them: also out of the answer to a shorter or a longer text. */
  namesFor(start: string): readonly string[] {
    const {answers} = this.entry
    const known = Object.keys(answers).filter((text) => start.startsWith(text) || text.startsWith(start))
    const names = known.flatMap((text) => answers[text]?.names ?? []).filter((name) => name.startsWith(start))
    return [...new Set(answers[start]?.names ?? names)]
  }

  /** Whether not to ask again: the names are new, or the broker has just failed to return any. */
  isFresh(start: string): boolean {
    return isWithin(freshMs, this.entry.answers[start]?.askedAt ?? 0) || isWithin(failureMs, this.entry.failedAt)
  }

  keep(start: string, names: readonly string[]): Promise<void> {
    const others = Object.entries(this.entry.answers).filter(([text]) => text !== start)
    const answers = Object.fromEntries([...others, [start, {names, askedAt: Date.now()}]].slice(-mostAnswers))
    return this.#write({answers, failedAt: 0})
  }

  noteFailure = (): Promise<void> => this.#write({...this.entry, failedAt: Date.now()})

  async #write(entry: Entry): Promise<void> {
    const {file} = this
    if (file === undefined) return
    const unfinished = `${file}.${process.pid}`
    try {
      await mkdir(dirname(file), {recursive: true, mode: 0o700})
      await writeFile(unfinished, JSON.stringify(entry), {mode: 0o600, flag: 'wx'})
      await rename(unfinished, file)
      await removeOld(dirname(file))
    } catch {
      // Without a cache, the broker is asked each time.
    }
  }
}

/** A clock that was set back must not make an entry last. */
const isWithin = (ms: number, time: number) => Math.abs(Date.now() - time) < ms

function parse(text: string): Entry | undefined {
  try {
    const {answers, failedAt} = JSON.parse(text) as Entry
    const isWhole = Object.values(answers).every(
      ({names}) => Array.isArray(names) && names.every((name) => typeof name === 'string'),
    )
    return isWhole ? {answers, failedAt} : undefined
  } catch {
    return undefined
  }
}

async function removeOld(folder: string): Promise<void> {
  for (const name of await readdir(folder)) {
    const file = join(folder, name)
    if (!isWithin(oldMs, (await stat(file)).mtimeMs)) await rm(file, {force: true})
  }
}
