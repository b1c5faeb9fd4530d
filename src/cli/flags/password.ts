import * as Args from '@oclif/core/args'
import {secret} from '../parser/redact_argv.ts'

export const passwordArg = (subject: string) =>
  secret(Args.string({description: `${subject}; if omitted, it is read from standard input or prompted for`}))
