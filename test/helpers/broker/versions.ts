/** A RabbitMQ version, such as `4.0.5`, or a series, such as `4.3`, which stands for any of its versions. */
export type BrokerVersion = string

/** The versions on which all suites of `npm run test:matrix` run. */
export const matrixVersions: readonly BrokerVersion[] = ['3.10.8', '3.13.7', '4.0.5', '4.2.5', '4.3']

/** The oldest series on which `npm test` and `npm start` run. */
export const minSupportedVersion = '3.10'

/** The version that `npm test` and `npm start` download if none is installed. */
export const defaultVersion = '4.2.5'

/**
 * The Debian suite that packages each version. Debian unstable will stop providing 4.3 when it moves to a newer
 * version.
 */
export const debianSuites: Partial<Record<BrokerVersion, string>> = {
  '3.10.8': 'bookworm',
  '4.0.5': 'trixie',
  '4.3': 'sid',
}

/** The versions that are installed from conda-forge. */
export const condaVersions: readonly BrokerVersion[] = [
  '3.6.15',
  '3.8.19',
  '3.9.9',
  '3.12.13',
  '3.13.7',
  '4.1.3',
  '4.2.5',
]

/** The versions that `npm run test:setup` installs. Any other needs `RMQCTL_TEST_RABBITMQ`. */
export const installableVersions: readonly BrokerVersion[] = [...condaVersions, ...Object.keys(debianSuites)]

/** Whether a version, such as `4.3.6`, equals the given version or belongs to the given series, such as `4.3`. */
export const matchesVersion = (versionOrSeries: BrokerVersion, version: string) =>
  `${version}.`.startsWith(`${versionOrSeries}.`)

export const meetsMinVersion = (minVersion: BrokerVersion, version: string) =>
  version.localeCompare(minVersion, 'en', {numeric: true}) >= 0
