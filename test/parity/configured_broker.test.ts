/** Refusals that depend on rabbitmq.conf, so each group needs a separate broker. */

import {afterAll, describe, expect, it} from 'vitest'
import {callApi} from '../helpers/broker/api.ts'

import type {Broker} from '../helpers/broker/index.ts'
import {compareOnce, formatTitle, type KnownDifference, type ParityCase} from '../helpers/live/compare.ts'
import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {exportWithRabbitmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const hasVhostMax = isVersionAtLeast('3.11.14')
const validator = 'credential_validator.validation_backend = rabbit_credential_validator'
const json = ['--formatter', 'json']

// Both validators accept the password of the default user, without which a node does not start.
const [byLength, byPattern] = await Promise.all([
  startNode({
    config: [
      `${validator}_min_password_length`,
      'credential_validator.min_length = 5',
      ...(hasVhostMax ? ['vhost_max = 1'] : []),
    ],
  }),
  startNode({config: [`${validator}_password_regexp`, 'credential_validator.regexp = ^[a-z]+$']}),
])
afterAll(() => Promise.all([byLength.stop(), byPattern.stop()]))

// Without another administrator, rmqctl would refuse to clear the password of guest before the validator does.
for (const broker of [byLength, byPattern])
  await callApi(broker, 'PUT', '/users/operator', {password: 'bunny', tags: 'administrator'})

/** Defines one test for each command line, which both tools must refuse without changing anything. */
function compareRefusals(broker: Broker, exitCode: number, cases: ParityCase[]) {
  for (const testCase of cases) {
    it(formatTitle(testCase), async () => {
      const before = await exportWithRabbitmqctl(broker)
      expect(await compareOnce(broker, testCase)).toMatchObject({exitCode: testCase.differs?.exitCode ?? exitCode})
      expect(await exportWithRabbitmqctl(broker)).toEqual(before)
    })
  }
}

const unknownRule: KnownDifference = {
  reason: 'the 3.10.8 API does not report which rule rejected a password',
  on: '3.10.8',
  stderr: /^Error:\nthe broker's credential_validator rejects the password\n$/,
}
const userFirst = 'the API cannot validate a password without setting it, so rmqctl checks the user first'

const settingPassword = (password: string): ParityCase[] => [
  ...[[password], [password, '-q'], [password, ...json], ['']].flatMap((argv) => [
    {args: ['add_user', 'new', ...argv], differs: unknownRule},
    {args: ['change_password', 'guest', ...argv], differs: unknownRule},
  ]),
  {args: ['add_user', 'guest', password], differs: {reason: userFirst, exitCode: 70, stderr: /already exists/}},
  {args: ['change_password', 'nobody', password], differs: {reason: userFirst, exitCode: 67, stderr: /does not exist/}},
]

describe('a password that is too short', () => compareRefusals(byLength, 69, settingPassword('abc')))

describe('a password that does not match the pattern', () => compareRefusals(byPattern, 69, settingPassword('s3cret')))

describe.runIf(hasVhostMax)('a virtual host above vhost_max', () => {
  compareRefusals(byLength, 64, [
    {args: ['add_vhost', 'new']},
    {args: ['add_vhost', 'new', '-q', '--description', 'd', '--tags', 'a,b', '--default-queue-type', 'quorum']},
    {args: ['add_vhost', 'new', ...json]},
    {args: ['add_vhost', 'a/b "c"']},
    {
      args: ['add_vhost', 'ä'],
      differs: {
        reason: 'the API returns 500 if the error contains non-ASCII text',
        exitCode: 69,
        stderr: /returned 500/,
      },
    },
  ])

  it('does not affect an existing virtual host', async () => {
    expect(await compareOnce(byLength, {args: ['add_vhost', '/']})).toMatchObject({exitCode: 0})
  })
})
