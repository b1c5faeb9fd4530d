/** Whether rmqctl runs on Windows. It is a function, so that tests can replace `process.platform`. */
export const isWindows = (): boolean => process.platform === 'win32'

/** Returns the name of a program from its path on any platform: `ssh` for `/usr/bin/ssh` and `C:\bin\SSH.exe`. */
export const toProgramName = (path: string): string =>
  (path.split(/[/\\]/).at(-1) ?? '').toLowerCase().replace(/\.(exe|cmd|bat)$/, '')
