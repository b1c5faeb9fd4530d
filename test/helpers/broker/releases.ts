/** A version of RabbitMQ, such as `4.0.5`, or any version of a series, such as `4.3`. */
export type Release = string

/** The versions of `npm run test:matrix`. */
export const releases: readonly Release[] = ['3.10.8', '3.13.7', '4.0.5', '4.2.5', '4.3']

/** The oldest series that rmqctl supports. */
export const oldestRelease = '3.10'

/** The version that `npm test` and `npm start` download if none is installed. */
export const defaultRelease = '4.2.5'

/** The versions whose command line tools test/parity/ compares rmqctl with. */
export const comparedReleases = releases.filter((release) => release !== '3.13.7')

/** The Debian suite that has a version. Debian's unstable suite will move on, and 4.3 is then no longer available from it. */
export const debianSuites: Partial<Record<Release, string>> = {'3.10.8': 'bookworm', '4.0.5': 'trixie', '4.3': 'sid'}

/** The versions that come from conda-forge. */
export const condaReleases: readonly Release[] = ['3.13.7', '4.2.5']

/** Whether a version, such as `4.3.6`, belongs to a release, such as `4.3`. */
export const isOf = (release: Release, version: string) => `${version}.`.startsWith(`${release}.`)

/** Whether a version is the same as another, or newer. */
export const isSince = (oldest: Release, version: string) => version.localeCompare(oldest, 'en', {numeric: true}) >= 0
