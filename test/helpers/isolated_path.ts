import {mkdtempSync, rmSync, symlinkSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import type {TestProject} from 'vitest/node'

import {detectMachine, which} from './broker/machine.js'

declare module 'vitest' {
  export interface ProvidedContext {
    /** A value for PATH that has only Node.js and `standardPrograms`. */
    isolatedPath: string
  }
}

/** The programs that tests may start by name. Any other, such as an installed rabbitmqctl, would change what rmqctl does. */
const standardPrograms =
  'awk bash cat chmod cut dirname echo env false grep head id mkfifo printf ps rm sed sh sleep tail touch tr true wc'

/** The global setup that provides `isolatedPath`. */
export default function setup(project: TestProject) {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-path-'))
  const machine = detectMachine()
  symlinkSync(process.execPath, join(directory, 'node'))
  for (const name of standardPrograms.split(' ')) {
    const program = which(name, machine)
    if (program) symlinkSync(program, join(directory, name))
  }
  project.provide('isolatedPath', directory)
  return () => rmSync(directory, {recursive: true})
}
