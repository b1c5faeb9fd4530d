import {byNumbers} from '../../lib/byte_order.js'
import {MissingFromApi, ToolError} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import * as overview from './overview.js'

/**
 * Returns the error for a broker whose release lacks a feature (69).
 *
 * @param feature with its article, such as `a list of deprecated features`
 * @param since the first release that has it, such as `3.13`
 */
export const missingFeature = async (client: HttpClient, feature: string, since: string): Promise<ToolError> =>
  new ToolError(`${await describeAbsence(client, feature, since)}.`, 'unavailable')

/** For features that the release has, but not in its management API. */
export const featureMissingFromApi = async (
  client: HttpClient,
  feature: string,
  since: string,
): Promise<MissingFromApi> => new MissingFromApi(await describeAbsence(client, feature, since))

async function describeAbsence(client: HttpClient, feature: string, since: string): Promise<string> {
  const {rabbitmq_version: release} = await overview.get(client)
  return `RabbitMQ ${release} does not have ${feature}, which came with ${since}`
}

/** @param release such as `3.11.17` */
export const isSince = async (client: HttpClient, wanted: string) =>
  isAtLeast((await overview.get(client)).rabbitmq_version, wanted)

/** Compares two releases: `isAtLeast('4.0.5', '3.12')`. */
export const isAtLeast = (release: string, wanted: string): boolean => toSortKey(release) >= toSortKey(wanted)

/** Reads only the numbers: `4.3.0-rc.1` counts as 4.3.0. */
const toSortKey = (release: string) => byNumbers(/^[\d.]*/.exec(release)?.[0] ?? '')
