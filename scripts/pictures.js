/**
 * Writes the pictures of the README, `docs/images/*.svg`. They show what rmqctl prints in a terminal, on a throwaway cluster with
 * clients. This takes seven minutes, because `top` shows how many messages there were in the last five.
 *
 * Usage: node scripts/pictures.js
 */
import {build, install} from './setup.js'

install()
build()
const {register} = await import('tsx/esm/api')
register()
const {takePictures} = await import('./pictures/capture.ts')
await takePictures()
