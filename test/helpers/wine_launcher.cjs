// Runs a command line within Wine, and prints its outcome as JSON. Node.js cannot create streams for the handles that it inherits
// from Linux, so the command gets Windows pipes.
const {spawnSync} = require('node:child_process')
const {writeFileSync} = require('node:fs')
const {Socket} = require('node:net')

// Wine 8 lacks this socket option. Every Node.js process of the command preloads this file.
Socket.prototype.setKeepAlive = function () {
  return this
}

// Wine runs Node.js 22, which lacks this method, and which rmqctl would refuse.
for (const {prototype} of [Map, WeakMap])
  prototype.getOrInsertComputed = function (key, compute) {
    if (!this.has(key)) this.set(key, compute(key))
    return this.get(key)
  }
if (/(run\.cjs|prepare\.js)$/.test(process.argv[1] ?? ''))
  Object.defineProperty(process.versions, 'node', {value: '26.0.0'})

if (require.main === module) {
  const env = {...process.env, NODE_OPTIONS: `--require ${JSON.stringify(__filename)}`}
  const {status, stdout, stderr, error} = spawnSync(process.argv[2], {shell: true, env, encoding: 'utf8'})
  writeFileSync(1, JSON.stringify({exitCode: status, stdout, stderr: error?.message ?? stderr}))
}
