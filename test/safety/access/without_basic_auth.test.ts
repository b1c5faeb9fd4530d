import {expect, it, onTestFinished} from 'vitest'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {createTokenIssuer} from '../../helpers/live/oauth.ts'
import {runRmqctl} from '../../helpers/live/tools.ts'

it('authenticate_user does not call a right password invalid under management.disable_basic_auth', async () => {
  const issuer = createTokenIssuer()
  onTestFinished(issuer.close)
  const broker = await startNode(issuer.startOptions)
  onTestFinished(() => broker.stop())
  await broker.rabbitmqctl('add_user', 'alice', 's3cret')
  await broker.rabbitmqctl('eval', 'application:set_env(rabbitmq_management, disable_basic_auth, true).')
  const env = {RMQCTL_TOKEN: issuer.issue('bob', 'administrator')}
  expect(await runRmqctl(broker, ['list_users'], {env})).toMatchObject({exitCode: 0})
  expect(await runRmqctl(broker, ['authenticate_user', 'alice', 's3cret'], {env})).toMatchObject({
    exitCode: 69,
    stderr: expect.stringContaining('management.disable_basic_auth is set'),
  })
}, 120_000)
