import {execFile} from 'node:child_process'
import {fileURLToPath} from 'node:url'
import {promisify} from 'node:util'

import {thisMachine} from './broker/machine.js'
import {requireProgram} from './programs.js'
import {search} from './scan.js'

interface Result {
  changed: boolean
  failed?: boolean
  msg?: string
}

interface Report {
  plays: {tasks: {task: {name: string}; hosts: Record<string, Result>}[]}[]
}

/** The result of a task by host: `changed`, `unchanged`, or the error. */
export type Outcomes = Record<string, string | undefined>

const outcomeOf = ({failed, msg, changed}: Result) => (failed ? msg : changed ? 'changed' : 'unchanged')

/**
 * Runs playbooks of test/data/ansible one after the other.
 *
 * @param tools the environment of each host, in which its tools run
 * @param folder a folder for Ansible's own files
 * @returns the outcomes of each playbook, by task
 */
export async function play(playbooks: string[], tools: Record<string, NodeJS.ProcessEnv>, folder: string) {
  const variables = JSON.stringify({tools, ansible_python_interpreter: '{{ ansible_playbook_python }}'})
  const file = (name: string) => fileURLToPath(new URL(`../data/ansible/${name}`, import.meta.url))
  const words = [
    '-i',
    `${Object.keys(tools)},`,
    '-c',
    'local',
    '-e',
    variables,
    ...playbooks.map((name) => file(`${name}.yml`)),
  ]
  const env = {PATH: thisMachine().path, LANG: 'C.UTF-8', ANSIBLE_CONFIG: file('ansible.cfg'), ANSIBLE_HOME: folder}
  const {stdout} = await promisify(execFile)(requireProgram('ansible-playbook'), words, {env, maxBuffer: 2 ** 26})
  search({stdout})
  // After each playbook, Ansible also prints the results of earlier ones.
  const report: Report = JSON.parse(stdout.slice(`\n${stdout}`.lastIndexOf('\n{\n')))
  const byHost = (hosts: Record<string, Result>): Outcomes =>
    Object.fromEntries(Object.entries(hosts).map(([host, result]) => [host, outcomeOf(result)]))
  return report.plays.map(({tasks}) => Object.fromEntries(tasks.map(({task, hosts}) => [task.name, byHost(hosts)])))
}
