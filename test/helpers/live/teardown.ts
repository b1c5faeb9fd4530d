import {afterAll} from 'vitest'

import {closeProcesses} from './tools.js'

afterAll(closeProcesses)
