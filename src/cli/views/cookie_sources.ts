import {accessSync, constants, type Stats, statSync} from 'node:fs'
import {homedir} from 'node:os'
import {join} from 'node:path'
import {mapValues} from '../../lib/collections.ts'
import {atom, type Term} from '../../lib/erlang/term.ts'

/** Where RabbitMQ's CLI tools would find the Erlang cookie on this machine. The cookie itself is not read. */
type CookieSources = ReturnType<typeof findCookieSources>

/** Finds the places in which RabbitMQ's CLI tools look for the Erlang cookie. @param cookie the value of --erlang-cookie */
export function findCookieSources(cookie: string | undefined, env: NodeJS.ProcessEnv) {
  const home = env.HOME ?? homedir()
  const path = join(home, '.erlang.cookie')
  const file = statSync(path, {throwIfNoEntry: false})
  return {
    effective_user: env.USER,
    home_dir: home,
    cookie_file_path: path,
    cookie_file_exists: file !== undefined,
    cookie_file_type: file && getFileType(file),
    cookie_file_access: file && getAccessMode(path),
    cookie_file_size: file?.size,
    switch_cookie_set: cookie !== undefined,
    switch_cookie_value_length: Array.from(cookie ?? '').length,
    os_env_cookie_set: env.RABBITMQ_ERLANG_COOKIE !== undefined,
    os_env_cookie_value_length: Array.from(env.RABBITMQ_ERLANG_COOKIE ?? '').length,
  }
}

export const formatCookieSources = (sources: CookieSources, bold: (heading: string) => string): string[] => [
  bold('Cookie File'),
  `Effective user: ${sources.effective_user ?? '(none)'}`,
  `Effective home directory: ${sources.home_dir}`,
  `Cookie file path: ${sources.cookie_file_path}`,
  `Cookie file exists? ${sources.cookie_file_exists}`,
  `Cookie file type: ${sources.cookie_file_type ?? '(n/a)'}`,
  `Cookie file access: ${sources.cookie_file_access ?? '(n/a)'}`,
  `Cookie file size: ${sources.cookie_file_size ?? '(n/a)'}`,
  `\n${bold('Cookie CLI Switch')}`,
  `--erlang-cookie value set? ${sources.switch_cookie_set}`,
  `--erlang-cookie value length: ${sources.switch_cookie_value_length}`,
  `\n${bold('Env variable')}`,
  `RABBITMQ_ERLANG_COOKIE value set? ${sources.os_env_cookie_set}`,
  `RABBITMQ_ERLANG_COOKIE value length: ${sources.os_env_cookie_value_length}`,
]

export const toCookieSourceTerms = (sources: CookieSources): Record<string, Term> =>
  mapValues(sources, (value) => value ?? atom('nil'))

function getFileType(file: Stats): string {
  if (file.isFile()) return 'regular'
  if (file.isDirectory()) return 'directory'
  return file.isCharacterDevice() || file.isBlockDevice() ? 'device' : 'other'
}

function getAccessMode(path: string): string {
  const hasAccess = (mode: number) => {
    try {
      accessSync(path, mode)
      return true
    } catch {
      return false
    }
  }
  const [canRead, canWrite] = [hasAccess(constants.R_OK), hasAccess(constants.W_OK)]
  return [...(canRead ? ['read'] : []), ...(canWrite ? ['write'] : [])].join('_') || 'none'
}
