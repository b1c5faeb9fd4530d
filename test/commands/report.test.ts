import {describe, expect, it} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'
import {management, mockOverview, notFound, origin} from '../helpers/management.ts'
import {run, runAs} from '../helpers/run.ts'

const banner = 'Reporting server status of node rabbit@one ...\n'
const empty: Record<string, object> = {
  '/overview': {
    node: 'rabbit@one',
    rabbitmq_version: '4.3.6',
    cluster_name: 'mq',
    product_name: 'RabbitMQ',
    product_version: '4.3.6',
    listeners: [],
  },
  '/nodes/rabbit%40one': {name: 'rabbit@one', running: true, uptime: 1000, proc_used: 1},
  '/whoami': {name: 'guest', tags: ['administrator']},
  '/vhosts': [{name: 'b'}, {name: '/'}],
}

/** Mocks the requests of all sections. Paths in `failing` get that status instead. */
function arrange(failing: Record<string, number> = {}, version = '4.3.6', lists: Record<string, object> = {}) {
  const bodies: Record<string, object> = {
    ...empty,
    ...lists,
    '/overview': {...empty['/overview'], rabbitmq_version: version},
  }
  const requested: string[] = []
  management()
    .get(/^\/api/)
    .optionally()
    .times(1000)
    .reply((request: string | {url: string}) => {
      const url = typeof request === 'string' ? request : request.url
      const path = new URL(url, origin).pathname.slice(4)
      requested.push(path)
      if (url.includes('page=')) return [200, '{"items":[]}', json]
      const status = failing[path] ?? (path === '/channels/none' ? 404 : 200)
      if (path === '/config/effective' && status === 200)
        return [200, '[{rabbit,[{a,1}]}]\n', {'content-type': 'text/plain'}]
      return [status, JSON.stringify(status === 200 ? (bodies[path] ?? []) : notFound), json]
    })
  return requested
}

const json = {'content-type': 'application/json'}
/** The banners of the sections. Some versions of rabbitmqctl lack some of them. */
const nodeBanners = [
  'Status of node rabbit@one ...\nRuntime\n',
  'Cluster status of node rabbit@one ...\nBasics\n',
  'Application environment of node rabbit@one ...\n[{rabbit,[{a,1}]}]\n',
  'Listing connections ...\n',
  'Listing channels ...\n',
]
const vhostBanners = (vhost: string) => [
  `Timeout: 60.0 seconds ...\nListing queues for vhost ${vhost} ...\n`,
  `Listing exchanges for vhost ${vhost} ...\n`,
  `Listing bindings for vhost ${vhost}...\n`,
  `Listing permissions for vhost "${vhost}" ...\n\n`,
  `Listing policies for vhost "${vhost}" ...\n\n`,
]

describe('report', () => {
  it('prints its sections in order, separated by a blank line, and repeats some for each vhost', async () => {
    arrange()
    const {exitCode, stdout, stderr} = await run('report')
    expect(exitCode).toBe(0)
    const parts = [...nodeBanners, ...vhostBanners('/'), ...vhostBanners('b')]
    const positions = parts.map((part) => stdout.indexOf(`\n\n${part}`))
    expect(positions).not.toContain(-1)
    expect(positions).toEqual(positions.toSorted((one, other) => one - other))
    expect(stdout.startsWith(`${banner}\n${nodeBanners[0]}`)).toBe(true)
    expect(stderr).toContain("Warning: the report omits os_env: it requires the node's CLI tools.\n")
    expect(stderr).toContain("Warning: the report omits command_line_arguments: it requires the node's CLI tools.\n")
  })

  it('requests all columns of the lists, in each vhost', async () => {
    const requested = arrange()
    await run('diagnostics', 'report')
    expect(requested).toEqual(expect.arrayContaining(['/connections', '/channels', '/queues/%2F', '/queues/b']))
  })

  it('repeats neither a cluster-wide request nor a warning for each vhost', async () => {
    const counts = {messages: 0, messages_ready: 0, messages_unacknowledged: 0, consumers: 0}
    const queues = (vhost: string) => [{vhost, name: 'q', type: 'classic', effective_policy_definition: {}, ...counts}]
    const requested = arrange({}, '4.3.6', {'/queues/b': queues('b'), '/queues/%2F': queues('/')})
    const {stderr} = await run('report')
    expect(requested.filter((path) => path.endsWith('parameters'))).toEqual(['/global-parameters', '/parameters'])
    expect(stderr.match(/exclusive_consumer_pid/g)).toHaveLength(1)
  })

  describe('of many vhosts', () => {
    const names = [...'abcdefghi']
    const counts = {messages: 0, messages_ready: 0, messages_unacknowledged: 0, consumers: 0}
    const lists = {
      '/vhosts': names.map((name) => ({name})),
      '/queues': names.map((vhost) => ({vhost, name: `in-${vhost}`, type: 'classic', arguments: {}, ...counts})),
      '/operator-policies': [
        {vhost: 'b', name: 'cap', pattern: '', priority: 0, 'apply-to': 'queues', definition: {expires: 5}},
      ],
    }
    const isForOneVhost = (path: string) => /\/[a-i](\/|$)/.test(path)

    it('takes the rows of each from the cluster-wide lists', async () => {
      const requested = arrange({}, '4.3.6', lists)
      const {stdout} = await run('report')
      expect(requested.filter(isForOneVhost)).toEqual([])
      expect(stdout).toMatch(/queues for vhost b \.\.\.\nname.*\nin-b\t.*\tcap\t.*\n\n/)
      expect(stdout.match(/\tcap\t/g)).toHaveLength(1)
    })

    it('reads a section by vhost if its cluster-wide list fails', async () => {
      const requested = arrange({'/bindings': 500}, '4.3.6', lists)
      expect(await run('report')).toMatchObject({exitCode: 0})
      expect(requested.filter(isForOneVhost).sort()).toEqual(names.map((name) => `/bindings/${name}`))
    })
  })

  it('prints no banners with -q', async () => {
    arrange()
    const {stdout} = await run('-q', 'report')
    expect(stdout.startsWith('\nRuntime\n')).toBe(true)
    expect(stdout).not.toMatch(/Listing|of node/)
  })

  it('continues if a section fails, names it, and exits with 3', async () => {
    arrange({'/channels': 500, '/queues/b': 404})
    const {exitCode, stdout, stderr} = await run('report')
    expect(exitCode).toBe(3)
    expect(stderr).toMatch(/Warning: the report omits list_channels: .* returned 500 for GET \/api\/channels/)
    expect(stderr).toMatch(/\nError: The report is incomplete\. Failed sections: 1\.\n$/)
    expect(stdout).toContain('Listing channels ...\n')
    expect(stdout).toContain('Listing policies for vhost "b" ...\n')
  })

  it('is complete without a vhost that is deleted meanwhile', async () => {
    arrange({'/vhosts/b': 404, '/vhosts/b/permissions': 404, '/policies/b': 404, '/queues/b': 404})
    expect(await run('report')).toMatchObject({exitCode: 0, stderr: expect.not.stringContaining('vhost b')})
  })

  it('applies wait_for_statistics once for all sections', async () => {
    const sleeps = useFakeClock()
    arrange()
    await runAs('rmqctl', {RMQCTL_WAIT_FOR_STATISTICS: '1'}, 'report')
    expect(sleeps.filter((ms) => ms > 1000)).toEqual([10_500])
  })

  it('does not count a section that the version lacks as a failure', async () => {
    arrange({'/config/effective': 404}, '3.10.8')
    const {exitCode, stderr} = await run('report')
    expect(exitCode).toBe(0)
    expect(stderr).toMatch(/Warning: the report omits environment: RabbitMQ 3\.10\.8 does not have /)
  })

  it('fails if it cannot list the vhosts', async () => {
    arrange({'/vhosts': 500})
    const {exitCode, stdout} = await run('report')
    expect({exitCode, stdout}).toEqual({exitCode: 69, stdout: banner})
  })

  it('refuses other formatters', async () => {
    const {exitCode, stdout, stderr} = await run('report', '--formatter', 'json')
    expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
    expect(stderr).toMatch(/^Error: "Only report formatter is supported"\n/)
  })

  it('prints only its banner in a dry run', async () => {
    mockOverview()
    expect(await run('report', '--dry-run')).toEqual({exitCode: 0, stdout: banner, stderr: ''})
  })
})
