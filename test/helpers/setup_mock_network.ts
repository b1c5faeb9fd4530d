import {mockNetwork} from './network.js'

mockNetwork()
