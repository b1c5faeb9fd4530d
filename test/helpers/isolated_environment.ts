import {mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {rootCertificates} from 'node:tls'
import type {TestProject} from 'vitest/node'

import {detectMachine, which} from './broker/machine.ts'

declare module 'vitest' {
  export interface ProvidedContext {
    /** A PATH that has only Node.js and `standardPrograms`, an empty home directory, and no configuration. */
    isolatedEnv: Record<'PATH' | 'HOME' | 'XDG_CONFIG_HOME', string>
    /** Removed when the run ends. In concurrent tests, the global `onTestFinished` may belong to another test. */
    scratchDirectory: string
    /** Replaces the system's CAs with a single one, in a new process. Loading all of them takes longer than most tests. */
    singleCaEnv: Record<'SSL_CERT_FILE' | 'SSL_CERT_DIR', string>
  }
}

/** The programs that tests may start by name. Any other, such as an installed rabbitmqctl, would change what rmqctl does. */
const standardPrograms =
  'awk bash cat chmod cut dirname echo env false git grep gzip head id mkfifo mktemp npm printf ps rm sed sh sleep tail tar touch tr true wc'

/** The global setup that provides `isolatedEnv`. */
export default function setup(project: TestProject) {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-environment-'))
  const env = {PATH: join(directory, 'bin'), HOME: join(directory, 'home'), XDG_CONFIG_HOME: '/nonexistent'}
  mkdirSync(env.PATH)
  mkdirSync(env.HOME)
  symlinkSync(process.execPath, join(env.PATH, 'node'))
  const machine = detectMachine()
  for (const name of standardPrograms.split(' ')) {
    const program = which(name, machine)
    if (program) symlinkSync(program, join(env.PATH, name))
  }
  project.provide('isolatedEnv', env)
  project.provide('scratchDirectory', directory)
  const [caFile, caDirectory] = [join(directory, 'ca.pem'), join(directory, 'ca')]
  mkdirSync(caDirectory)
  writeFileSync(caFile, String(rootCertificates[0]))
  project.provide('singleCaEnv', {SSL_CERT_FILE: caFile, SSL_CERT_DIR: caDirectory})
  return () => rmSync(directory, {recursive: true})
}
