import {execFileSync} from 'node:child_process'

import type {TestProject} from 'vitest/node'

import {root} from './paths.js'

declare module 'vitest' {
  interface ProvidedContext {
    /** The manifest of the sources as a JSON string, which is cheaper than an object to send to every test file. */
    manifest: string
  }
}

const script = `
  import {createSourceManifest} from './scripts/sources.js'
  console.log(JSON.stringify(await createSourceManifest()))`

/** Computes the manifest once per run. It uses a new process, because Node.js would not reload a changed module. */
export default function setup(project: TestProject): void {
  const args = ['--import', 'tsx/esm', '--input-type=module', '--eval', script]
  const provide = () =>
    project.provide('manifest', execFileSync(process.execPath, args, {cwd: root, encoding: 'utf8', maxBuffer: 2 ** 24}))
  provide()
  project.onTestsRerun(() => {
    try {
      provide()
    } catch {
      // Watch mode must survive a syntax error. The child process has already printed it.
    }
  })
}
