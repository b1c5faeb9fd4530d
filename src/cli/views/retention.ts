import {shellQuote} from '../../lib/shell_quote.js'
import {toExactPattern} from '../../model/byte_pattern.js'

interface StreamRetention {
  vhost: string
  name: string
  /** Such as `7D`. */
  age: string
}

/** Explains how to set the retention of a stream with a policy, without overriding its effective policy. */
export function formatRetentionAdvice({vhost, name, age}: StreamRetention, policy: string | undefined): string {
  const reason = 'the management API can set the retention of a stream only with a policy'
  if (policy)
    return `${reason}: set "max-age" to ${JSON.stringify(age)} in the policy '${policy}', which applies to it.`
  const args = [vhost, `${name}-retention`, toExactPattern(name), JSON.stringify({'max-age': age})].map(shellQuote)
  return `${reason}: set_policy --apply-to queues -p ${args.join(' ')}`
}
