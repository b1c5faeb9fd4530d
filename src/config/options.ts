/** The connection flags of a command line. A flag that was not given is missing or `undefined`. */
export type ConnectionOptions = {[Name in keyof Values]?: Values[Name] | undefined}

interface Values {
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
