const cell = (text) => text.replaceAll('|', '\\|').replaceAll('<', '&lt;')

/**
 * Makes docs/internals/faults.md: what rmqctl did when the endpoint was at fault.
 *
 * @param tests the results of one release's tests; those on faults have `meta.fault`
 */
export function faultsPage(tests) {
  const rows = tests
    .filter(({meta, status}) => meta?.fault && status !== 'skipped')
    .map(({meta: {fault}, status}) => {
      const message = fault.message === '' ? '' : `\`${cell(fault.message).replaceAll('`', "'")}\``
      const verdict = status === 'passed' ? 'as promised' : 'NOT AS PROMISED'
      return `| ${[cell(fault.fault), fault.kind, fault.exitCode, message, fault.state, verdict].join(' | ')} |`
    })
  return `# Faults

\`npm run docs\` writes this page from the results of \`npm run test:matrix\`: do not edit it by hand.

The tests put a faulty endpoint between rmqctl and a real broker. Then they run a command that reads and one that
changes something, with one retry and with \`--trace-http\`. The table shows the exit code, the message and the state of
the broker afterwards. The tests also search the output for the secrets of the request.

Sometimes it is chance whether a change was sent. Then the table leaves out the sentence that the change may have taken
effect.

| Fault | Request | Exit code | Message | The broker's state | |
|---|---|---|---|---|---|
${rows.join('\n')}
`
}
