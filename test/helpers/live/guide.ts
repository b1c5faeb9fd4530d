import {execFile} from 'node:child_process'
import {mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {delimiter, join} from 'node:path'

import type {Broker} from '../broker/index.js'
import {program, root} from '../built.js'
import {type Step, stepsOf} from '../pages.js'

interface Outcome {
  exitCode: number
  /** stdout and stderr, as a terminal shows them */
  output: string
}

/** Runs the command lines of a page one after the other, in a folder of their own and as one user. */
export class Guide {
  readonly folder = mkdtempSync(join(tmpdir(), 'guide-'))
  readonly steps: Step[]

  constructor(
    private readonly broker: Broker,
    page: string,
  ) {
    this.steps = stepsOf(this.#here(page))
    mkdirSync(join(this.folder, 'bin'))
    symlinkSync(program, join(this.folder, 'bin/rmqctl'))
    writeFileSync(join(this.folder, '.mq-password'), broker.password)
    // Readers have this profile after docs/getting-started.md.
    const profile = [`url = "${broker.url}"`, `username = "${broker.username}"`, 'password_file = "../../.mq-password"']
    mkdirSync(join(this.folder, '.config/rmqctl'), {recursive: true})
    writeFileSync(join(this.folder, '.config/rmqctl/config.toml'), ['[default]', ...profile, ''].join('\n'))
  }

  /** Replaces the hosts, the user and the folder for programs in a page by those of the test. */
  #here = (text: string) =>
    text
      .replaceAll(/https?:\/\/[\w.-]+(:\d+)?/g, this.broker.url)
      .replaceAll(/\balice\b/g, this.broker.username)
      .replaceAll('/usr/local/bin', join(this.folder, 'bin'))
      .replaceAll(/npm install -g [^\s\]]+/g, `npm install --global --offline --force --prefix . ${root}`)

  /**
   * Runs lines as a CI step does: the first one that fails ends them. Exported variables stay for the next lines. A command
   * that asks for a password gets it.
   */
  run(script: string): Promise<Outcome> {
    const {folder} = this
    const kept = join(folder, '.exported')
    const lines = `[ ! -e ${kept} ] || . ${kept}\ntrap 'export -p > ${kept}' EXIT\nexec < .mq-password 2>&1\n${this.#here(script)}`
    const env = {
      PATH: `${join(folder, 'bin')}${delimiter}${process.env.PATH}`,
      HOME: folder,
      GITHUB_STEP_SUMMARY: 'summary.md',
    }
    return new Promise((resolve) =>
      execFile('bash', ['-e', '-o', 'pipefail', '-c', lines], {cwd: folder, env}, (error, stdout) =>
        resolve({exitCode: Number(error?.code ?? 0), output: stdout}),
      ),
    )
  }

  /** Runs a step. If its block cannot be tested, `explain` checks the command lines of rmqctl in it. */
  async follow({script, isTested}: Step): Promise<Outcome> {
    if (isTested) return this.run(script)
    const lines = script.match(/^(export [^$]*$|rmqctl (.*\\\n)*.*$)/gm) ?? []
    return this.run(lines.map((line) => line.replace(/^rmqctl /, 'rmqctl explain ')).join('\n'))
  }

  remove = () => rmSync(this.folder, {recursive: true})
}

/** What a page shows: columns are as wide as on a terminal, and `…` stands for any text. */
export const shown = (output: string) =>
  new RegExp(
    output
      .trim()
      .split(/\s+/)
      .map((word) => word.replaceAll(/[^\w…]/g, '\\$&').replaceAll('…', '[^]*?'))
      .join('\\s+'),
  )
