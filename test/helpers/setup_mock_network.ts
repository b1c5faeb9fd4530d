// Mocks the network for the files of test/commands/. Those of test/unit/ choose between mocks and real sockets.
import {expect} from 'vitest'

import {mockNetwork} from './network.ts'

if (/[/\\]test[/\\]commands[/\\]/.test(expect.getState().testPath ?? '')) mockNetwork()
