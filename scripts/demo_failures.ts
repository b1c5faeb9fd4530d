/** `npm run demo:failures -- [alarm]` simulates failures on the demo broker, for `doctor` to find. */
import {simulateFailures} from './demo/start.ts'

await simulateFailures(process.argv.includes('alarm'))
