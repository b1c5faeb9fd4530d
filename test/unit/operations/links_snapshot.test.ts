import {expect, it, onTestFinished} from 'vitest'
import {HttpClient} from '../../../src/client/http/client.ts'
import {fetchLinks} from '../../../src/operations/snapshot/links.ts'
import {FakeBroker} from '../../helpers/fake_broker.ts'
import {origin} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {createSettings} from '../../helpers/settings.ts'

mockNetwork()

it.each([
  ['the dynamic shovels', [{vhost: '/', name: 'archiver'}], {vhost: '/', name: 'archiver'}],
  ['a static shovel', [], {name: '(unknown)'}],
])('suspects %s if the broker fails to list the states', async (_, defined, suspect) => {
  const broker = new FakeBroker()
  broker.on(/^GET \/shovels/, () => [500])
  broker.on(/^GET \/parameters\/shovel/, () => [200, defined])
  const client = HttpClient.connect(createSettings(origin))
  onTestFinished(() => client.close())
  expect((await fetchLinks(client)).shovels).toEqual([{...suspect, state: 'unknown'}])
})
