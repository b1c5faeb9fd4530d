// undici's main module also loads fetch, WebSocket and more. It has no types for its other files.
declare module 'undici/lib/dispatcher/pool.js' {
  export {Pool as default} from 'undici'
}
declare module 'undici/lib/dispatcher/proxy-agent.js' {
  export {ProxyAgent as default} from 'undici'
}
declare module 'undici/lib/core/connect.js' {
  export {buildConnector as default} from 'undici'
}
declare module 'undici/lib/api/api-connect.js' {
  import type {Dispatcher} from 'undici'

  const connect: Dispatcher['connect']
  export default connect
}
