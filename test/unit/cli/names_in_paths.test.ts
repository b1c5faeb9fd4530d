import {expect, it} from 'vitest'

import {management} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {commands} from '../../helpers/node_commands.ts'
import {run} from '../../helpers/run.ts'

mockNetwork()

/** A server reads these names as a part of the path, so the request would reach another object or a whole list. */
const unaddressable = ['', '.', '..']

const namesOfObjects = ['username', 'vhost', 'name', 'queue', 'queue_name', 'stream', 'component_name', 'limit_type']

/** These commands send the name in the body or as credentials, or look for it in a list. */
const withoutPath = [
  'authenticate_user username',
  'close_all_connections --vhost',
  'diagnostics:list_policies_that_match --vhost',
  'diagnostics:list_policies_that_match name',
  'export_definitions --vhost',
  'federation_status --vhost',
  'import_definitions --vhost',
  'set_cluster_name name',
  'shovel_status --vhost',
]

/** These commands have their own error for an empty name, which their own tests check. */
const withOwnError = ['add_user username', 'delete_queue queue_name', 'streams:add_super_stream name']

const responses = {
  nodes: [{name: 'rabbit@one', running: true}],
  overview: {node: 'rabbit@one', rabbitmq_version: '4.2.0'},
  vhosts: [{name: '/'}],
}

/** The requests that some commands make before they need the name. */
const firstRequests: Record<string, Array<keyof typeof responses>> = {
  'diagnostics:check_for_quorum_queues_without_an_elected_leader': ['overview'],
  'queues:add_member': ['nodes', 'overview'],
  'queues:quorum_status': ['overview'],
  restart_shovel: ['overview'],
  restart_vhost: ['overview'],
  set_permissions_globally: ['vhosts'],
  'streams:add_super_stream': ['overview'],
  'streams:delete_super_stream': ['overview'],
  trace_off: ['overview'],
  trace_on: ['overview'],
}

/** Values of other arguments that the command accepts. */
const valid: Record<string, string> = {definition: '{"max-length":1}', node: 'rabbit@one', policy: '7D', value: '1'}

/** Commands that need an option, with each option that sends a separate request. */
const options: Record<string, string[][]> = {update_vhost_metadata: [['-d', 'x'], ['--protected-from-deletion']]}

const cases = Object.values(commands)
  .filter(({id, viaReason, columns, isExtension}) => !viaReason && !columns && !isExtension && !id.startsWith('list_'))
  .flatMap(({id, args, flags}) => {
    const names = Object.keys(args)
    return [...names.filter((name) => namesOfObjects.includes(name)), ...(flags.vhost ? ['--vhost'] : [])]
      .filter((parameter) => !withoutPath.includes(`${id} ${parameter}`))
      .flatMap((parameter) => unaddressable.map((value) => ({id, names, parameter, value})))
  })

it.each(cases)("$id refuses the $parameter '$value' before it sends it", async ({id, names, parameter, value}) => {
  const argv = names.map((name) => (name === parameter ? value : (valid[name] ?? 'x')))
  const vhost = parameter === '--vhost' ? ['-p', value] : []
  for (const extra of options[id] ?? [[]]) {
    for (const path of firstRequests[id] ?? [])
      management().get(`/api/${path}`).query(true).optionally().reply(200, responses[path])
    const {exitCode, stdout, stderr} = await run('-q', ...id.split(':'), ...argv, ...vhost, ...extra)
    expect(stdout).toBe('')
    if (value === '' && withOwnError.includes(`${id} ${parameter}`)) expect(exitCode).toBeGreaterThan(0)
    else {
      expect(exitCode).toBe(65)
      expect(stderr).toContain(`Error: "${value}" cannot be addressed over the management API`)
    }
  }
})
