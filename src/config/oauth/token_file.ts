import {createHash} from 'node:crypto'
import {existsSync} from 'node:fs'
import {readdir, rm} from 'node:fs/promises'
import {join} from 'node:path'
import {ConfigError, ignoreError} from '../../lib/errors.ts'
import {assertTrusted} from '../../lib/file_owners.ts'
import {locateXdgDirectory} from '../../lib/home_directory.ts'
import type {Context} from '../../output/context.ts'
import {readTextFile} from '../../output/input.ts'
import {rewriteFile} from '../file/writing.ts'

/** The OAuth 2 tokens that `rmqctl login` stores on disk. */
export interface StoredLogin {
  /** The address, issuer and client ID at login, as JSON. The tokens are used only while the settings match. */
  binding: string
  accessToken: string
  refreshToken?: string | undefined
  /** When the access token is due for renewal, in milliseconds since the epoch. */
  renewAt: number
}

/** Another process may be renewing the tokens, which normally takes two requests of at most 30 seconds each. */
const lockTimeoutMs = 65_000

const locateDirectory = (env: NodeJS.ProcessEnv) =>
  join(locateXdgDirectory(env, 'XDG_STATE_HOME', join('.local', 'state')), 'rmqctl', 'tokens')

/** Returns the paths of the stored logins of all profiles. */
export async function listTokenFiles(env: NodeJS.ProcessEnv): Promise<string[]> {
  const directory = locateDirectory(env)
  return (await readdir(directory).catch(() => [])).map((name) => join(directory, name))
}

/**
 * The file with the OAuth tokens of one profile, or of a broker that is addressed without a profile. Other users cannot
 * read it. Its methods throw ConfigError (78) if the file is unusable.
 */
export class TokenFile {
  readonly path: string
  readonly #context: Context

  /** @param owner the configuration file and the name of the profile, or else the address of the broker */
  constructor(context: Context, owner: readonly unknown[]) {
    this.#context = context
    const name = createHash('sha256').update(JSON.stringify(owner)).digest('hex').slice(0, 32)
    this.path = join(locateDirectory(context.env), `${name}.json`)
  }

  /** Reads the stored login. Returns `undefined` if the file is missing or damaged. */
  async read(): Promise<StoredLogin | undefined> {
    const text = await readTextFile(this.path).catch(({code}) => {
      if (code && code !== 'ENOENT' && code !== 'ENOTDIR')
        throw new ConfigError(`The file ${this.path} cannot be read (${code}).`)
    })
    if (text) await assertTrusted(this.path, `The login in ${this.path} is not used`)
    return parse(text ?? '')
  }

  /** Replaces the tokens with the result of `renew`, under a lock: a refresh token may be accepted only once. */
  async update(renew: (current: StoredLogin | undefined) => Promise<StoredLogin>): Promise<StoredLogin> {
    let login: StoredLogin | undefined
    await this.#rewrite(async (text) => {
      login ??= await renew(parse(text))
      return `${JSON.stringify(login)}\n`
    })
    return login as StoredLogin
  }

  /** Deletes and returns the login. It first waits for any renewal in flight, which would write it again. */
  async remove(): Promise<StoredLogin | undefined> {
    let login: StoredLogin | undefined
    const clear = async (text: string) => {
      login = parse(text) ?? login
      return ''
    }
    if (existsSync(this.path)) await this.#rewrite(clear).catch(ignoreError(ConfigError))
    await rm(this.path, {force: true}).catch(({code}) => {
      if (code !== 'ENOTDIR') throw new ConfigError(`The file ${this.path} cannot be removed (${code}).`)
    })
    return login
  }

  #rewrite(edit: (text: string) => Promise<string>): Promise<void> {
    return rewriteFile(this.#context.shutdown, this.path, edit, lockTimeoutMs)
  }
}

function parse(text: string): StoredLogin | undefined {
  try {
    const login = JSON.parse(text)
    return typeof login.accessToken === 'string' ? login : undefined
  } catch {
    return undefined
  }
}
