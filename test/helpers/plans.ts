import type {JsonObject} from '../../src/lib/json.ts'
import {toDesiredState} from '../../src/operations/definitions/load/reader.ts'
import {compareWithBroker} from '../../src/operations/definitions/plan/comparison.ts'
import type {Plan} from '../../src/operations/definitions/plan/plan.ts'
import {createTestContext} from './context.ts'
import {writeDefinitionsFile} from './definitions_file.ts'
import {connectToMock} from './mock_client.ts'

/** Plans definitions for the virtual host `/` of the mocked API. */
export async function planDefinitions(
  definitions: object,
  options: Parameters<typeof compareWithBroker>[2] = {},
): Promise<Plan> {
  const desired = await toDesiredState('desired.json', definitions as JsonObject, {
    context: createTestContext(),
    defaultVhost: '/',
  })
  return (await compareWithBroker(connectToMock(), desired, options)).plan
}

export const toFile = (definitions: object): string => writeDefinitionsFile(JSON.stringify(definitions))

/** Returns definitions that delete these objects. */
export const absent = (objects: object) => ({rmqctl: {absent: objects}})

/** Creates the policy `p` for all objects of the virtual host `/`. */
export const createPolicy = (definition: JsonObject, fields: object = {}) => ({
  vhost: '/',
  name: 'p',
  pattern: '',
  'apply-to': 'all',
  priority: 0,
  definition,
  ...fields,
})

/** Creates the parameter of the local shovel `feed`. */
export const createShovel = (ends: object) => ({
  component: 'shovel',
  name: 'feed',
  value: {'src-uri': 'amqp://', 'dest-uri': 'amqp://', ...ends},
})
