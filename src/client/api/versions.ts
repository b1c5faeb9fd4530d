import {toNaturalSortKey} from '../../lib/byte_order.js'
import {MissingFromApi, ToolError} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import * as overview from './overview.js'

/**
 * Creates the error (69) for a feature that the broker's version lacks. The version comes from `GET /api/overview`.
 *
 * @param feature a noun phrase with its article, such as `a list of deprecated features`
 * @param since the first version that has it, such as `3.13`
 */
export const missingFeatureError = async (client: HttpClient, feature: string, since: string): Promise<ToolError> =>
  new ToolError(`${await describeAbsence(client, feature, since)}.`, 'unavailable')

/** Like `missingFeatureError`, for a feature that the version has but does not expose in its management API. */
export const missingFromApiError = async (client: HttpClient, feature: string, since: string): Promise<ToolError> =>
  new MissingFromApi(await describeAbsence(client, feature, since))

async function describeAbsence(client: HttpClient, feature: string, since: string): Promise<string> {
  const {rabbitmq_version: version} = await overview.get(client)
  return `RabbitMQ ${version} does not have ${feature}, which came with ${since}`
}

/** Whether the serving node runs at least a version, such as `3.11.17`: `GET /api/overview` (cached). */
export const isBrokerAtLeast = async (client: HttpClient, minVersion: string) =>
  isAtLeast((await overview.get(client)).rabbitmq_version, minVersion)

/** Whether a version is at least another: `isAtLeast('4.0.5', '3.12')` is true. */
export const isAtLeast = (version: string, minVersion: string): boolean => toSortKey(version) >= toSortKey(minVersion)

/** Ignores pre-release suffixes: `4.3.0-rc.1` counts as 4.3.0. */
const toSortKey = (version: string) => toNaturalSortKey(/^[\d.]*/.exec(version)?.[0] ?? '')
