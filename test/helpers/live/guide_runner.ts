import {execFile} from 'node:child_process'
import {mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {delimiter, join} from 'node:path'
import {expect} from 'vitest'

import type {Broker} from '../broker/index.ts'
import {type GuideStep, parseSteps} from '../pages.ts'
import {program, root} from '../paths.ts'

interface ScriptOutcome {
  exitCode: number
  /** stdout and stderr, interleaved as on a terminal. */
  output: string
}

/** A slow command logs its progress between the lines that a page shows. */
const progressLines = /^.* \(\d+ s\)\n/gm

/** Runs the commands of a documentation page in order, as one user in a temporary directory. */
export class GuideRunner {
  readonly directory = mkdtempSync(join(tmpdir(), 'guide-'))
  readonly steps: GuideStep[]
  readonly #broker: Broker

  constructor(broker: Broker, page: string) {
    this.#broker = broker
    this.steps = parseSteps(this.#localize(page))
    mkdirSync(join(this.directory, 'bin'))
    symlinkSync(program, join(this.directory, 'bin/rmqctl'))
    writeFileSync(join(this.directory, '.mq-password'), broker.password)
    // Readers have this profile after following docs/guides/connecting.md.
    const profile = [`url = "${broker.url}"`, `username = "${broker.username}"`, 'password_file = "../../.mq-password"']
    mkdirSync(join(this.directory, '.config/rmqctl'), {recursive: true})
    writeFileSync(join(this.directory, '.config/rmqctl/config.toml'), ['[default]', ...profile, ''].join('\n'))
  }

  /** Replaces the hosts, the user name and the program directory in a page with those of the test. */
  #localize = (text: string) =>
    text
      .replaceAll(/https?:\/\/[\w.-]+(:\d+)?/g, this.#broker.url)
      .replaceAll(/\balice\b/g, this.#broker.username)
      .replaceAll('/usr/local/bin', join(this.directory, 'bin'))
      .replaceAll(/npm install -g [^\s\]]+/g, `npm install --global --offline --force --prefix . ${root}`)

  /**
   * Runs a script like a CI step: it stops at the first failing command. Exported variables persist to the next script.
   * Password prompts read the password from stdin.
   */
  run(script: string): Promise<ScriptOutcome> {
    const {directory} = this
    const exportsFile = join(directory, '.exported')
    const lines = `[ ! -e ${exportsFile} ] || . ${exportsFile}\ntrap 'export -p > ${exportsFile}' EXIT\nexec < .mq-password 2>&1\n${this.#localize(script)}`
    const env = {
      PATH: `${join(directory, 'bin')}${delimiter}${process.env.PATH}`,
      HOME: directory,
      GITHUB_STEP_SUMMARY: 'summary.md',
    }
    return new Promise((resolve) =>
      execFile('bash', ['-e', '-o', 'pipefail', '-c', lines], {cwd: directory, env}, (error, stdout) =>
        resolve({exitCode: Number(error?.code ?? 0), output: stdout.replaceAll(progressLines, '')}),
      ),
    )
  }

  /** Runs a step, unless it cannot be tested. `test/unit/project/pages.test.ts` checks the command lines of such steps. */
  async runStep({script, isTested}: GuideStep): Promise<ScriptOutcome> {
    return isTested ? this.run(script) : {exitCode: 0, output: ''}
  }

  /** Runs all steps in order, and compares each exit code and output with those on the page. */
  async expectStepsToMatch(): Promise<void> {
    for (const step of this.steps) {
      const {exitCode, output} = await this.runStep(step)
      expect(exitCode, `${step.script}\n${output}`).toBe(step.exitCode)
      if (step.isTested && step.output) expect(output).toMatch(toOutputPattern(step.output))
    }
  }

  remove = () => rmSync(this.directory, {recursive: true})
}

/** Converts the output shown on a page to a pattern: whitespace matches any whitespace, and `…` matches any text. */
export const toOutputPattern = (output: string) =>
  new RegExp(
    output
      .trim()
      .split(/\s+/)
      .map((arg) => arg.replaceAll(/[^\w…]/g, '\\$&').replaceAll('…', '[^]*?'))
      .join('\\s+'),
  )
