/** `npm run bench -- [FILTER …]` measures the tables whose titles contain one of the filters (default: all). */
import {bench} from './bench/index.js'

await bench(process.argv.slice(2))
