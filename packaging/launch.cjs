'use strict'

// The launcher passes its own path as the first argument. Moving this file from `argv` to `execArgv` makes that path the
// program's name, and lets rmqctl start itself again in the same way.
process.execArgv = process.argv.splice(1, 1)
require('../bin/run.cjs')
