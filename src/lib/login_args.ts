const isLoginFlag = (arg = ''): boolean => ['--username', '--password-file', '--kube-secret'].includes(arg)

/** Removes the user's login from connection flags, for a suggested command that an administrator must run instead. */
export const omitLoginArgs = (args: readonly string[]): string[] =>
  args.filter((arg, index) => !isLoginFlag(arg) && !isLoginFlag(args[index - 1]))
