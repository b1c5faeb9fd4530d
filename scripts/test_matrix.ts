/**
 * Runs vitest with the projects of the matrix, and then prints their stored results.
 *
 * Usage: npm run test:matrix [-- --resume VERSION … FILE … FLAG …]
 */
import {spawnSync} from 'node:child_process'
import {fileURLToPath, pathToFileURL} from 'node:url'

import {parseCLI} from 'vitest/node'

import {checkFileFilters, formatRows, formatTotals, parseMatrixArgs} from './matrix_projects.ts'
import {
  type FilePatterns,
  isFullRun,
  listTestFiles,
  readResult,
  readWorkTree,
  statusOf,
  type WorkTree,
  writeResult,
} from './test_results.ts'

const root = process.cwd()
const configFile = 'vitest.matrix.config.ts'
const {default: config} = await import(pathToFileURL(configFile).href)
const projectConfigs: {test: FilePatterns & {name: string}}[] = config.test.projects
const allProjects = projectConfigs.map(({test}) => test.name)

const listFilesByProject = () => new Map(projectConfigs.map(({test}) => [test.name, listTestFiles(root, test)]))

const readResults = (tree: WorkTree | undefined) =>
  new Map(projectConfigs.map(({test}) => [test.name, readResult(root, test.name, tree?.revisionOf(test))]))

function parseArgsOrExit() {
  try {
    const args = parseMatrixArgs(process.argv.slice(2), allProjects)
    const {filter: fileFilters, options} = parseCLI(['vitest', 'run', ...args.vitestArgs])
    checkFileFilters(fileFilters, args.projects, listFilesByProject())
    return {...args, fileFilters, options}
  } catch (error) {
    console.error((error as Error).message)
    process.exit(1)
  }
}

/** Returns the projects that have not passed. */
function resume(projects: string[]) {
  const tree = readWorkTree(root)
  const results = readResults(tree)
  for (const project of projects) {
    const result = results.get(project)
    // The changes that the project ran with have been committed since, as the hash shows.
    if (result?.isDirty && tree && !tree.isDirty)
      writeResult(root, project, {...result, commit: tree.commit, isDirty: false})
  }
  return projects.filter((project) => statusOf(results.get(project), isFullRun()) !== 'passed')
}

function runVitest(projects: string[]) {
  const args = ['run', '--config', configFile, ...vitestArgs, ...projects.map((project) => `--project=${project}`)]
  // A run that allows `.only` stores no pass.
  if (options.allowOnly === undefined) args.push('--allowOnly=false')
  // This flag replaces the reporters of the configuration.
  if ('reporter' in options)
    args.push(`--reporter=${fileURLToPath(new URL('../test/helpers/results_reporter.ts', import.meta.url))}`)
  return spawnSync(process.execPath, ['node_modules/vitest/vitest.mjs', ...args], {stdio: 'inherit'}).status ?? 1
}

function printTable(projects: string[]) {
  const tree = readWorkTree(root)
  if (!tree) return console.log('No results are stored, because Git cannot read this directory.')
  const results = readResults(tree)
  const readStatus = (project: string) => statusOf(results.get(project), isFullRun())
  console.log(['', ...formatRows(projects, readStatus), formatTotals(allProjects.map(readStatus), tree)].join('\n'))
}

const {projects, isResumed, vitestArgs, fileFilters, options} = parseArgsOrExit()
const remaining = isResumed ? resume(projects) : projects
if (remaining.length > 0) process.exitCode = runVitest(remaining)
if (fileFilters.length === 0) printTable(projects)
