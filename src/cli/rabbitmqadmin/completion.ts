import {formatNames} from './formats.js'
import {closable, declarable, deletable, listable, purgeable, showable} from './objects.js'
import {options} from './options.js'

/** Commands that complete the names of what is there, by the words and options in front of them. */
const live = {
  '-V|--vhost': 'vhosts',
  '-u|--username': 'users',
}

/** Writes a script that completes the words of rabbitmqadmin in bash. */
export function completionScript(commands: readonly string[]): string {
  const nouns = {
    list: listable,
    show: showable,
    declare: declarable,
    delete: deletable,
    close: closable,
    purge: purgeable,
  }
  const fixed = [
    ...Object.entries(nouns).map(([verb, known]) => [verb, Object.keys(known)] as const),
    ['help', ['subcommands', 'config']] as const,
    ['-f|--format', formatNames] as const,
  ]
  const long = Object.values(options).map((option) => option.long)
  return `# Completes the words of rabbitmqadmin. Load it with: source <(rabbitmqadmin --bash-completion)
_rabbitmqadmin() {
  local word=\${COMP_WORDS[COMP_CWORD]} words
  case \${COMP_WORDS[COMP_CWORD - 1]} in
${fixed.map(([before, words]) => `    ${before}) words='${words.join(' ')}' ;;`).join('\n')}
${Object.entries(live)
  .map(([before, noun]) => `    ${before}) words=$(rabbitmqadmin -q -f bash list ${noun} 2>/dev/null) ;;`)
  .join('\n')}
    export|import|-c|--config|--ssl-*-file) COMPREPLY=($(compgen -f -- "$word")); return ;;
    -H|--host) COMPREPLY=($(compgen -A hostname -- "$word")); return ;;
    *) words='${[...commands, 'help', ...long].join(' ')}' ;;
  esac
  COMPREPLY=($(compgen -W "$words" -- "$word"))
}
complete -F _rabbitmqadmin rabbitmqadmin
`
}
