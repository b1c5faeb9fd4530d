/** Completion scripts by shell. They call `__complete` and never evaluate its output. */
export const completionScripts = {
  bash: (name: string) => `# Completion of ${name} for bash
${toFunctionName(name)}() {
  local program=$1 line directive
  local -a lines=()
  case $program in '~/'*) program=$HOME/\${program:2} ;; esac
  while IFS= read -r line; do
    lines+=("$line")
  done < <(
    COMP_LINE=$COMP_LINE COMP_POINT=$COMP_POINT COMP_TYPE=$COMP_TYPE COLUMNS=$COLUMNS \\
      "$program" __complete "$2" 2>/dev/null </dev/null
  )
  COMPREPLY=()
  ((\${#lines[@]} > 0)) || return 0
  directive=\${lines[\${#lines[@]} - 1]#:}
  COMPREPLY=("\${lines[@]:0:\${#lines[@]} - 1}")
  # bash 3.2 has no compopt.
  ((directive & 2)) && compopt -o nospace 2>/dev/null
  ((directive & 4)) || compopt -o default 2>/dev/null
  return 0
}
complete -F ${toFunctionName(name)} ${name}
`,

  zsh: (name: string) => `#compdef ${name}
${toFunctionName(name)}() {
  local program=\${(Q)words[1]} line directive
  local -a lines values shown space
  [[ $program == '~/'* ]] && program=$HOME/\${program[3,-1]}
  lines=("\${(@f)$(
    unset COMP_LINE
    "$program" __complete "\${(@Q)words[2,CURRENT-1]}" "\${(Q)PREFIX}" 2>/dev/null </dev/null
  )}")
  directive=\${lines[-1]#:}
  for line in "\${(@)lines[1,-2]}"; do
    values+=("\${line%%$'\\t'*}")
    shown+=("\${line/$'\\t'/  -- }")
  done
  ((directive & 2)) && space=(-S '')
  if (($#values)); then
    if [[ $lines[1] == *$'\\t'* ]]; then
      compadd $space -l -d shown -a values
    else
      compadd $space -a values
    fi
  elif ! ((directive & 4)); then
    _files
  fi
}
if [[ $funcstack[1] == ${toFunctionName(name)} ]]; then
  ${toFunctionName(name)}
else
  compdef ${toFunctionName(name)} ${name}
fi
`,

  fish: (name: string) => `# Completion of ${name} for fish
function ${toFunctionName(name)}
    set -l words (commandline -opc)
    set -l typed (commandline -ct)
    # A quote may still be open.
    set -l current (string unescape -- $typed; or string unescape -- $typed"'"; or string unescape -- $typed'"')
    set -l program (string replace -r '^~/' "$HOME/" -- $words[1])
    set -l lines (env -u COMP_LINE $program __complete $words[2..-1] "$current" 2>/dev/null </dev/null)
    set -q lines[1]; or return
    set -l directive (string sub -s 2 -- $lines[-1])
    set -e lines[-1]
    if set -q lines[1]
        printf '%s\\n' $lines
    else if test (math "floor($directive / 4) % 2") -eq 0
        __fish_complete_path (commandline -ct)
    end
end
complete -c ${name} -f -a '(${toFunctionName(name)})'
`,

  powershell: (name: string) => `# Completion of ${name} for PowerShell
Register-ArgumentCompleter -Native -CommandName '${name}' -ScriptBlock {
    param($wordToComplete, $commandAst, $cursorPosition)
    $words = @($commandAst.CommandElements | Select-Object -Skip 1 |
        Where-Object { $_.Extent.EndOffset -lt $cursorPosition } |
        ForEach-Object { if ($_ -is [System.Management.Automation.Language.StringConstantExpressionAst]) { $_.Value } else { $_.Extent.Text } })
    $current = $wordToComplete.Trim([char]39, [char]34)
    # PowerShell drops an empty argument before 7.3, and later if it is set to Legacy.
    if ($current -eq '' -and $PSVersionTable.PSVersion -lt [version]'7.3') { $current = '""' }
    $PSNativeCommandArgumentPassing = 'Standard'
    $env:COMP_LINE = $null
    $program = $commandAst.CommandElements[0].Extent.Text
    $lines = @(& $program __complete @words $current 2>$null)
    $lines | Select-Object -SkipLast 1 | ForEach-Object {
        $value, $summary = $_ -split [char]9, 2
        $text = $value
        # PowerShell splits a word such as -a.b in two.
        if ($value -notmatch '^(-[\\w-]*|[\\w%+=:./][\\w%+=:./-]*)$') {
            $text = "'" + [System.Management.Automation.Language.CodeGeneration]::EscapeSingleQuotedStringContent($value) + "'"
        }
        if (-not $summary) { $summary = $value }
        [System.Management.Automation.CompletionResult]::new($text, $value, 'ParameterValue', $summary)
    }
}
`,
}

export type Shell = keyof typeof completionScripts

const toFunctionName = (name: string) => `_${name.replaceAll('-', '_')}`
