// undici's main module also loads fetch, WebSocket and more, so its internal modules are imported directly. They have
// no types.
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
