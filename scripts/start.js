import {build, install} from './setup.js'

install()
build()
// A static import would load packages before they are installed.
const {start} = await import('./demo/start.ts')
process.exitCode = await start(process.argv.slice(2))
