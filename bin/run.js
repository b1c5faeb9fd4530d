#!/usr/bin/env node
// The entry point that oclif's packages expect. npm links run.cjs, which starts faster.
import './run.cjs'
