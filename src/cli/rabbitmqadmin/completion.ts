import {adminFlags} from './flags.ts'
import {formatNames} from './formats.ts'
import {changesByVerb, listingsByVerb} from './resources.ts'

export function generateCompletionScript(commands: readonly string[]): string {
  const nouns = {...listingsByVerb, ...changesByVerb}
  const staticCompletions = [
    ...Object.entries(nouns).map(([verb, resources]) => [verb, Object.keys(resources)] as const),
    ['help', ['subcommands', 'config']] as const,
    ['-f|--format', formatNames] as const,
  ]
  const longFlags = Object.values(adminFlags).map((flag) => flag.long)
  return `# Completes the words of rabbitmqadmin. Load it with: source <(rabbitmqadmin --bash-completion)
_rabbitmqadmin() {
  local word=\${COMP_WORDS[COMP_CWORD]} words
  case \${COMP_WORDS[COMP_CWORD - 1]} in
${staticCompletions.map(([previousToken, candidates]) => `    ${previousToken}) words='${candidates.join(' ')}' ;;`).join('\n')}
    -V|--vhost) words=$(rabbitmqadmin -q -f bash list vhosts 2>/dev/null) ;;
    -u|--username) words=$(rabbitmqadmin -q -f bash list users 2>/dev/null) ;;
    export|import|-c|--config|--ssl-*-file) COMPREPLY=($(compgen -f -- "$word")); return ;;
    -H|--host) COMPREPLY=($(compgen -A hostname -- "$word")); return ;;
    *) words='${[...commands, 'help', ...longFlags].join(' ')}' ;;
  esac
  COMPREPLY=($(compgen -W "$words" -- "$word"))
}
complete -F _rabbitmqadmin rabbitmqadmin
`
}
