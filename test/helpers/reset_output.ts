import {speakAs} from '../../src/output/streams.js'

// The test files of a worker share their modules, and the last command of another file may have run under another name.
speakAs({isOriginal: false}, true)
