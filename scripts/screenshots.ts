/**
 * Writes the screenshots of the README, `docs/images/*.svg`. They show what rmqctl prints in a terminal, on a temporary
 * cluster with clients. This takes seven minutes, because `top` shows how many messages there were in the last five.
 *
 * Usage: npm run prepare && node scripts/screenshots.ts
 */
import {takeScreenshots} from './screenshots/capture.ts'

await takeScreenshots()
