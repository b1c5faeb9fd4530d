import type {Config} from '@oclif/core/config'
import {suggestCommand} from '../parser/command_suggestions.ts'
import {readManifest} from '../parser/manifest.ts'
import {identifyTool} from '../parser/tools.ts'
import {commands} from './commands.ts'

/** The first words of the commands that only version 2 has. */
const groups =
  /^(auth_attempts|bindings|channels|config_file|connections|definitions|deprecated_features|exchanges|feature_flags|federation|health_check|nodes|(global_)?parameters|passwords|permissions|plugins|(operator_)?policies|queues|rebalance|shell|shovels|streams|tanzu|user(s|_limits)|vhost(s|_limits))$/

/** The commands that begin with a verb of version 1, but exist only in version 2. */
const phrases =
  /^((declare|delete) permissions|\w+ (churn|definitions|deprecated_features\w*|endpoint|feature_flags|memory_breakdown\w+|messages?|shovel|stream|user_(connections|limits?)))$/

/** The options of version 2 that select an object or an output, for which version 1 has `name=value` or nothing. */
const options = /^--(name|queue|source|file|idempotently|non-interactive|use-tls|table-style|columns|page(-size)?)(=|$)/

/** Returns a line that names the rmqctl command for a rejected command line, if that has the syntax of version 2. */
export function describeVersion2(argv: readonly string[], config: Config): string | undefined {
  const isCommand = (word: string, index: number) => {
    const previous = argv[index - 1] ?? ''
    if (word.startsWith('-') || /^(-[cNHPVup]|--(config|node|host|vhost|username|password))$/.test(previous))
      return false
    // After any other option, an unknown word may be its value.
    return !previous.startsWith('-') || groups.test(word) || Object.hasOwn(commands, word)
  }
  const start = argv.findIndex(isCommand)
  const [name = '', object = ''] = start === -1 ? [] : argv.slice(start)
  if (!groups.test(name) && !phrases.test(`${name} ${object}`) && !argv.some((word) => options.test(word)))
    return undefined
  const tool = identifyTool('rmqctl')
  const suggestion = suggestCommand({manifest: readManifest(config, tool), tool, topic: '', name, args: [object]})
  const advice = suggestion ? `Use 'rmqctl ${suggestion}', and see` : 'For its commands in rmqctl, see'
  return `This is the syntax of rabbitmqadmin 2, and rmqctl emulates only version 1. ${advice} 'rmqctl help rabbitmqadmin'.`
}
