import {spawnSync} from 'node:child_process'

/** Python is needed to run a program in a pseudo-terminal. */
export const hasPython = spawnSync('python3', ['-c', 'import pty']).status === 0
