import {toExactPattern} from '../../client/api/byte_pattern.js'
import {shellQuote} from '../../lib/shell_quote.js'

interface Wanted {
  vhost: string
  name: string
  /** Such as `7D`. */
  age: string
}

/** Explains how to set the retention of a stream with a policy, without replacing the policy in force. */
export function retentionAdvice({vhost, name, age}: Wanted, inForce: string | undefined): string {
  const reason = 'the management API can set the retention of a stream only with a policy'
  if (inForce)
    return `${reason}: set "max-age" to ${JSON.stringify(age)} in the policy '${inForce}', which applies to it.`
  const words = [vhost, `${name}-retention`, toExactPattern(name), JSON.stringify({'max-age': age})].map(shellQuote)
  return `${reason}: set_policy --apply-to queues -p ${words.join(' ')}`
}
