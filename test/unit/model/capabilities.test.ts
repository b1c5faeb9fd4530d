import nock from 'nock'
import {describe, expect, it, onTestFinished} from 'vitest'

import * as versions from '../../../src/client/api/versions.ts'
import {HttpClient} from '../../../src/client/http/client.ts'
import {HttpError, MissingFromApi, StatisticsDisabled, UnsupportedFeature} from '../../../src/lib/errors.ts'
import {
  type Capability,
  describeMissing,
  type FeatureName,
  findUnsupportedError,
  isTested,
  listFeaturesOfPath,
  sortVersions,
  supports,
  type Versions,
} from '../../../src/model/capabilities.ts'
import {management, mockOverview, notFound, origin} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {createSettings} from '../../helpers/settings.ts'

mockNetwork()

function connect(): HttpClient {
  const client = HttpClient.connect(createSettings(origin))
  onTestFinished(() => client.close())
  return client
}

describe('the table of capabilities', () => {
  it.each<[string, Capability, Versions[], Versions[]]>([
    ['a first series', 'streams', ['3.9.0', '3.10.8', '4.0.5'], ['3.6.15', '3.8.35']],
    ['a first patch', 'userLimits', ['3.8.10', '3.9.0'], ['3.8.9']],
    ['backports', 'environment', ['3.9.27', '3.10.13', '3.11.5', '3.12.0'], ['3.8.35', '3.9.26', '3.10.8', '3.11.4']],
    ['a removal', 'mirroring', ['3.6.15', '3.13.7'], ['4.0.0', '4.3.6']],
    ['suffixes', 'strictQueueArguments', ['4.3.0-rc.1', '4.3.0+2.g1a'], ['4.2.9-rc.1']],
    ['an addition in future versions', 'replicaChanges', ['4.10.0', '10.0.0'], []],
    ['a removal in future versions', 'queueMasterLocator', [], ['4.10.0', '10.0.0']],
    ['an addition in a mixed cluster', 'deletionProtection', [['4.0.6', '4.2.5']], [['4.2.5', '3.13.7']]],
    ['a removal in a mixed cluster', 'mirroring', [['3.12.13', '3.13.7']], [['3.13.7', '4.2.5']]],
    ['both limits', 'md5Exports', ['3.5.7'], ['undefined', '3.6.0', '3.10.8']],
  ])('handles %s', (_, capability, supporting, lacking) => {
    expect([...supporting, ...lacking].filter((each) => supports(each, capability))).toEqual(supporting)
  })

  it.each<[Versions, FeatureName, string | undefined]>([
    ['3.9.0', 'streams', undefined],
    [['4.2.5', '3.8.19'], 'streams', 'RabbitMQ 3.8.19 does not have streams, added in 3.9'],
    ['3.10.8', 'replicaChanges', 'RabbitMQ 3.10.8 does not have replica management over HTTP, added in 3.11.19'],
    ['3.12.0', 'replicaChanges', 'RabbitMQ 3.12.0 does not have replica management over HTTP, added in 3.12.1'],
    [['3.13.7', '4.2.5'], 'mirroring', 'RabbitMQ 4.2.5 does not have mirrored classic queues, removed in 4.0'],
  ])('explains whether %j has %s', (version, name, message) => {
    expect(describeMissing(version, name)).toBe(message)
  })

  it('distinguishes a missing feature from one that only the API lacks', () => {
    expect(findUnsupportedError('3.8.19', ['quorumQueues'])).toBeUndefined()
    expect(findUnsupportedError('3.8.19', ['quorumQueues', 'streams'])).toBeInstanceOf(UnsupportedFeature)
    expect(findUnsupportedError('3.8.19', ['environment'])).toBeInstanceOf(MissingFromApi)
  })

  it('sorts versions numerically, and knows the tested series', () => {
    const sorted = sortVersions(['5.0.0', '3.10.25', '3.7.1', '4.3.9'])
    expect(sorted).toEqual(['3.7.1', '3.10.25', '4.3.9', '5.0.0'])
    expect(sorted.filter(isTested)).toEqual(['3.10.25', '4.3.9'])
  })

  it.each([
    ['/api/users/alice/topic-permissions', ['topicPermissions']],
    ['/api/health/checks/metadata-store/initialized', ['metadataStoreCheck', 'healthChecks']],
    ['/api/stream/%2F/log/tracking?type=all', ['streamTracking', 'streams']],
    ['/api/queues/%2F/user-limits', []],
  ])('knows the features of %s', (path, names) => {
    expect(listFeaturesOfPath(path)).toEqual(names)
  })
})

describe('the versions of a cluster', () => {
  const node = (version: string, running = true) => ({
    running,
    applications: [
      {name: 'ra', version: '2.0'},
      {name: 'rabbit', version},
    ],
  })

  it.each([
    [200, [node('4.2.5'), node('3.13.7'), node('3.12.13', false)], ['3.13.7', '4.2.5']],
    [200, [{running: true}], ['4.2.5']],
    [401, {error: 'not_authorised', reason: 'Not monitor user'}, ['4.2.5']],
  ])('are requested once, and are those that are known to run: %i %j', async (status, body, expected) => {
    mockOverview('4.2.5')
    management().get('/api/nodes').query(true).reply(status, body)
    const client = connect()
    expect(await versions.list(client)).toEqual(expected)
    expect(await versions.clusterSupports(client, 'deletionProtection')).toBe(expected.length === 1)
    expect(await versions.nodeSupports(client, 'deletionProtection')).toBe(true)
  })
})

describe('a failed request', () => {
  const fail = () =>
    connect()
      .get('/user-limits')
      .catch((error) => error)

  it.each([400, 404, 405])('names the version that has the endpoint instead of %i', async (status) => {
    management().get('/api/user-limits').reply(status, notFound)
    mockOverview('3.8.9')
    const message = 'RabbitMQ 3.8.9 does not have user limits, added in 3.8.10.'
    expect(await fail()).toMatchObject({exit: 'unavailable', message})
  })

  it.each([
    ['the version has the endpoint', 404, () => mockOverview('3.8.10')],
    ['the version is unknown', 404, () => management().get('/api/overview').query(true).reply(401, notFound)],
    ['it has another cause', 500, () => {}],
  ])('keeps its error if %s', async (_, status, arrange) => {
    management().get('/api/user-limits').reply(status, notFound)
    arrange()
    expect(HttpError.is(await fail(), status)).toBe(true)
  })

  it.each([
    ['/channels/a', 'channels'],
    ['/stream/consumers/orders', 'stream consumers'],
  ])('for %s names the settings that disable statistics', async (path, subject) => {
    management()
      .get(`/api${path}`)
      .reply(400, {error: 'bad_request', reason: 'Stats in management UI are disabled on this node'})
    if (path.startsWith('/stream')) mockOverview()
    await expect(connect().get(path)).rejects.toThrow(new StatisticsDisabled(subject).message)
  })

  it.each([
    ['3.6.15', 'returned 404 for GET /api/unknown: '],
    ['3.8.19', 'configure the reverse proxy to forward all paths under /api'],
  ])('with a 404 that lacks the headers of %s reports: %s', async (version, message) => {
    nock(origin).get('/api/unknown').reply(404, notFound)
    management().get('/api/overview').query({columns: 'node', disable_stats: 'true'}).reply(200, {node: 'rabbit@one'})
    mockOverview(version)
    await expect(connect().get('/unknown')).rejects.toThrow(message)
  })
})

describe('an empty response that is labelled as HTML', () => {
  const html = {'content-type': 'text/html'}

  it.each([
    [204, {...html, vary: 'origin'}, true],
    [204, html, false],
    [200, {...html, vary: 'origin'}, false],
  ])('with %i and the headers %j is a success: %s', async (status, headers, isSuccess) => {
    nock(origin).delete('/api/queues/v/q/contents').reply(status, '', headers)
    const request = connect().delete('/queues/v/q/contents')
    expect(
      await request.then(
        () => true,
        () => false,
      ),
    ).toBe(isSuccess)
  })
})
