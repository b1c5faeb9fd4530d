import {execFile} from 'node:child_process'
import {fileURLToPath} from 'node:url'
import {promisify} from 'node:util'

import {detectMachine} from './broker/machine.ts'
import {requireProgram} from './programs.ts'
import {assertNoSecrets} from './secret_scan.ts'

interface TaskResult {
  changed: boolean
  failed?: boolean
  msg?: string
}

interface Report {
  plays: {tasks: {task: {name: string}; hosts: Record<string, TaskResult>}[]}[]
}

/** The outcome of a task on each host: `changed`, `unchanged`, or the error message. */
export type TaskOutcomes = Record<string, string | undefined>

const formatOutcome = ({failed, msg, changed}: TaskResult) => (failed ? msg : changed ? 'changed' : 'unchanged')

/**
 * Runs playbooks from test/data/ansible in order.
 *
 * @param hostEnvs the environment in which each host's CLI tools run
 * @param directory a directory for Ansible's working files
 * @returns the outcomes of each playbook, by task name
 */
export async function runPlaybooks(
  playbooks: string[],
  hostEnvs: Record<string, NodeJS.ProcessEnv>,
  directory: string,
) {
  const variables = JSON.stringify({tools: hostEnvs, ansible_python_interpreter: '{{ ansible_playbook_python }}'})
  const resolveDataFile = (name: string) => fileURLToPath(new URL(`../data/ansible/${name}`, import.meta.url))
  const args = [
    '-i',
    `${Object.keys(hostEnvs)},`,
    '-c',
    'local',
    '-e',
    variables,
    ...playbooks.map((name) => resolveDataFile(`${name}.yml`)),
  ]
  const env = {
    PATH: detectMachine().path,
    LANG: 'C.UTF-8',
    ANSIBLE_CONFIG: resolveDataFile('ansible.cfg'),
    ANSIBLE_HOME: directory,
  }
  const {stdout} = await promisify(execFile)(requireProgram('ansible-playbook'), args, {env, maxBuffer: 2 ** 26})
  assertNoSecrets({stdout})
  // The report after each playbook also includes the results of the earlier ones.
  const report: Report = JSON.parse(stdout.slice(`\n${stdout}`.lastIndexOf('\n{\n')))
  const toOutcomes = (hosts: Record<string, TaskResult>): TaskOutcomes =>
    Object.fromEntries(Object.entries(hosts).map(([host, result]) => [host, formatOutcome(result)]))
  return report.plays.map(({tasks}) => Object.fromEntries(tasks.map(({task, hosts}) => [task.name, toOutcomes(hosts)])))
}
