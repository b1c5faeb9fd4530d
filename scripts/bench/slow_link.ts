import {connect, type Socket} from 'node:net'
import {Servers} from '../../test/helpers/servers.ts'

/** Changes the first bytes that a server sends on a connection. */
type Rewrite = (data: Buffer) => void

/** TCP proxies that delay all data as a distant network would, and count what passes them. */
export class SlowLink {
  readonly #servers = new Servers()
  /** The bytes that the servers have sent. */
  bytes = 0
  /** The longest chain of requests of which each was sent after the response to another. Handshakes do not count. */
  roundTrips = 0
  readonly roundTripMs: number

  constructor(roundTripMs: number) {
    this.roundTripMs = roundTripMs
  }

  close = () => this.#servers.close()

  /** Starts a proxy for a loopback port, and returns its own port. */
  forward(port: number, rewrite?: Rewrite): Promise<number> {
    return this.#servers.tcp((client) => {
      const server = connect(port, '127.0.0.1')
      // The TCP handshake takes a round trip too.
      const connectedAt = performance.now() + this.roundTripMs
      let round = 0
      let isFirstResponse = true
      this.#relay(client, server, connectedAt, () => (round = this.roundTrips + 1))
      this.#relay(server, client, 0, (data) => {
        if (isFirstResponse) rewrite?.(data)
        isFirstResponse = false
        this.bytes += data.length
        const answered = round
        setTimeout(() => (this.roundTrips = Math.max(this.roundTrips, answered)), this.roundTripMs / 2)
      })
    })
  }

  /** Starts proxies for an Erlang node and its port mapper, and returns the port for ERL_EPMD_PORT. */
  async forwardDistribution(epmdPort: number, distributionPort: number): Promise<number> {
    const proxyPort = await this.forward(distributionPort)
    // See PORT2_RESP in https://www.erlang.org/doc/apps/erts/erl_dist_protocol.html
    return this.forward(epmdPort, (data) => data[0] === 119 && data[1] === 0 && data.writeUInt16BE(proxyPort, 2))
  }

  #relay(from: Socket, to: Socket, notBefore: number, onData: (data: Buffer) => void): void {
    let queue = Promise.resolve()
    const delay = (action: () => void) => {
      const dueAt = Math.max(performance.now(), notBefore) + this.roundTripMs / 2
      const due = this.roundTripMs > 0 && new Promise((resolve) => setTimeout(resolve, dueAt - performance.now()))
      queue = queue.then(() => due).then(action)
    }
    from.setNoDelay().on('error', () => {})
    from.on('close', () => delay(() => to.end()))
    from.on('data', (data: Buffer) => {
      onData(data)
      delay(() => to.write(data))
    })
  }
}
