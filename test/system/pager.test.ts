// @versions 3.10.8

import {afterEach, describe, expect, it} from 'vitest'

import {program} from '../helpers/paths.ts'
import {requireProgram} from '../helpers/programs.ts'
import {Terminal} from '../helpers/terminal.ts'

describe('a help page in less', () => {
  let terminal: Terminal
  afterEach(() => terminal.close())

  async function openPage(env: Record<string, string> = {}) {
    requireProgram('less')
    const script =
      'trap : INT; modes=$(stty -g); "$@"; code=$?; [ "$modes" = "$(stty -g)" ] && echo "restored $code"; read'
    const command = ['bash', '-c', script, 'bash', process.execPath, program, 'help', 'kubernetes']
    terminal = await Terminal.open(command, {env, columns: 80, rows: 24})
    return terminal.waitFor(/\n:$/)
  }

  it('starts at its title, and restores the terminal when the user quits early', async () => {
    expect(await openPage()).toMatch(/^.*Kubernetes.*\n-+\n/)
    await terminal.press('q')
    expect(await terminal.waitFor(/restored/)).toMatch(/restored 0$/)
  })

  it('ends without an error if Ctrl-C quits the pager', async () => {
    await openPage({PAGER: 'less --quit-on-intr'})
    await terminal.press('C-c')
    expect(await terminal.waitFor(/restored/)).toMatch(/restored 0$/)
  })
})
