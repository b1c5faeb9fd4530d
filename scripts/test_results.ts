/** The results of the matrix, which `test/helpers/results_reporter.ts` stores in `test-results/`. */
import {execFileSync} from 'node:child_process'
import {hash} from 'node:crypto'
import {existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'

import type {TaskMeta} from 'vitest'

export interface TestResult {
  status: string
  meta: TaskMeta
}

/** What a project tests. */
export interface Revision {
  /** The hash of the names and contents of the files in `testedPaths`, except the test files of other projects. */
  hash: string
  commit: string
  /** Whether the files in `testedPaths` differ from the commit. */
  isDirty: boolean
}

/** The patterns that select the test files of a project. */
export interface FilePatterns {
  include: string[]
  exclude?: string[]
}

export interface WorkTree extends Omit<Revision, 'hash'> {
  revisionOf(project: FilePatterns): Revision
}

export interface ProjectResult extends Revision {
  status: 'passed' | 'failed'
  /** Whether RMQCTL_TEST_FULL was set. */
  isFull: boolean
  /** The tests that ran one of RabbitMQ's CLI tools. */
  comparisons: TestResult[]
}

export type ProjectStatus = ProjectResult['status'] | 'missing'

const testedPaths = ['src', 'bin', 'test', 'package-lock.json', 'vitest.config.ts', 'vitest.matrix.config.ts']

const isTestFile = (file: string) => /\.test\.[jt]s$/.test(file)

export const listTestFiles = (root: string, {include, exclude = []}: FilePatterns) =>
  globSync(include, {cwd: root, exclude})

export const isFullRun = () => Boolean(process.env.RMQCTL_TEST_FULL)

/** Returns `undefined` if Git cannot read the directory, as in an unpacked archive. */
export function readWorkTree(root: string): WorkTree | undefined {
  const git = (...args: string[]) =>
    execFileSync('git', ['--no-optional-locks', ...args], {cwd: root, encoding: 'utf8', stdio: 'pipe'})
  try {
    const files = git('ls-files', '-z', '--cached', '--others', '--exclude-standard', ...testedPaths).split('\0')
    const digests = files
      .filter((file) => file && existsSync(join(root, file)))
      .sort()
      .map((file) => [file, hash('sha256', readFileSync(join(root, file)))] as const)
    const state = {
      commit: git('rev-parse', '--short=12', 'HEAD').trim(),
      isDirty: git('status', '--porcelain', '--untracked-files=all', ...testedPaths) !== '',
    }
    return {
      ...state,
      revisionOf(project) {
        const testFiles = new Set(listTestFiles(root, project))
        const inputs = digests.filter(([file]) => !isTestFile(file) || testFiles.has(file))
        return {...state, hash: hash('sha256', JSON.stringify(inputs))}
      },
    }
  } catch {
    return undefined
  }
}

const resultFile = (root: string, project: string) => join(root, 'test-results', `${project.replace(' ', '-')}.json`)

/** Returns the result of a project, if it has one for the hash of this revision. */
export function readResult(root: string, project: string, revision: Revision | undefined): ProjectResult | undefined {
  try {
    const result: ProjectResult = JSON.parse(readFileSync(resultFile(root, project), 'utf8'))
    return revision && result.hash === revision.hash ? result : undefined
  } catch {
    // The file is missing, or a killed run has truncated it.
    return undefined
  }
}

export function writeResult(root: string, project: string, result: ProjectResult) {
  const file = resultFile(root, project)
  mkdirSync(dirname(file), {recursive: true})
  writeFileSync(file, JSON.stringify(result))
}

export const removeResult = (root: string, project: string) => rmSync(resultFile(root, project))

/** A pass without RMQCTL_TEST_FULL is missing for a run with it. */
export function statusOf(result: ProjectResult | undefined, needsFull: boolean): ProjectStatus {
  if (!result || (result.status === 'passed' && needsFull && !result.isFull)) return 'missing'
  return result.status
}
