/** `npm run bench -- [FILTER …]` measures the tables whose titles contain one of the filters (default: all). */
import {bench} from './bench/index.ts'

await bench(process.argv.slice(2))
