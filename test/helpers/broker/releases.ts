/**
 * The releases to test on, with the Debian suite that has each. The first is used for the installation on this machine. A
 * full number such as `4.0.5` is exactly that version. `4.3` is any 4.3.x: it comes from Debian's unstable suite, which one
 * day moves to a newer release. The tests would then run on a release that nobody has checked. So such a release counts as
 * missing, and for a suite that moves this is not a failure.
 */
const sources = {
  '3.10.8': {suite: 'bookworm', moves: false},
  '4.0.5': {suite: 'trixie', moves: false},
  '4.3': {suite: 'sid', moves: true},
} as const

export type DebianRelease = keyof typeof sources

export const releases = Object.keys(sources) as [DebianRelease, ...DebianRelease[]]

/** The versions from conda-forge. The tests in test/safety/ run on these. */
export const condaReleases = ['3.13.7', '4.2.5'] as const

export type CondaRelease = (typeof condaReleases)[number]

export type Release = DebianRelease | CondaRelease

export const isFromConda = (release: Release): release is CondaRelease => condaReleases.some((each) => each === release)

export const sourceOf = (release: DebianRelease): {suite: string; moves: boolean} => sources[release]

/** Whether a version, such as `4.3.6`, belongs to a release, such as `4.3`. */
export const isOf = (release: Release, version: string) => `${version}.`.startsWith(`${release}.`)
