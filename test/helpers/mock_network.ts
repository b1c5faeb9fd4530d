import {mockNetwork} from './mocked.js'

mockNetwork()
