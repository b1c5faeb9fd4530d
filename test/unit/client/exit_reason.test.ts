import {expect, it} from 'vitest'
import {withoutValues} from '../../../src/client/exit_reason.ts'

it.each(['"failed to connect to source"', 'econnrefused', '{shutdown,{error,nxdomain}}'])('keeps %s', (reason) => {
  expect(withoutValues(reason)).toBe(reason)
})

it.each([
  ['{noproc,\n  {gen_server,call,\n    [<0.1.0>,{call,{amqp_msg,<<"hunter2">>}}]}}', '{noproc,{gen_server,call,…'],
  ['{badmatch,<<104,117,110>>}', '{badmatch,…'],
  ['{badmatch,"hunter2"}', '{badmatch,…'],
  ['{badmap,#{key => hunter2}}', '{badmap,…'],
  ['{badmatch,404,<<"NOT_FOUND - hunter2">>}', '{badmatch,404,…'],
  ['{badarg,[{server_initiated_close,404,<<"NOT_FOUND - hunter2">>}]}', '{badarg,…'],
  [
    '{{server_initiated_close,404,\n  <<"NOT_FOUND - no queue \'a\'">>},[<<"hunter2">>]}',
    "{{server_initiated_close,404,<<\"NOT_FOUND - no queue 'a'…",
  ],
  ['{auth_failure,"ACCESS_REFUSED - Login was refused"}', '{auth_failure,"ACCESS_REFUSED - Login was refused…'],
  [
    '{internal_error,541,<<"<0.6.0>:{function_clause,\\n [{mc_amqpl,to_091,[<<\\"hunter2\\">>]}]}">>}',
    '{internal_error,541,<<"<0.6.0>:{function_clause…',
  ],
])('cuts off %j', (reason, expected) => {
  expect(withoutValues(reason)).toBe(expected)
})
