/** The connection flags of a command line. A flag that was not specified is absent or `undefined`. */
export type ConnectionFlags = {[Name in keyof FlagValues]?: FlagValues[Name] | undefined}

interface FlagValues {
  url: string[]
  'endpoint-order': string
  username: string
  password: string
  'password-file': string
  token: string
  cacert: string
  cert: string
  key: string
  insecure: boolean
  proxy: string
  retries: number
  via: string
  'via-always': boolean
  'via-secrets-in-argv': boolean
  config: string
  profile: string[]
  'trace-http': boolean
  node: string
  vhost: string
  timeout: number
}
