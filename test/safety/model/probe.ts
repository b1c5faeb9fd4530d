import type {Broker} from '../../helpers/broker/index.ts'
import {runCtl} from '../../helpers/live/nodes.ts'
import {shortExpiryMs} from './scenarios.ts'

/** A virtual host in which no message is on its way. */
export interface Snapshot {
  /** `held` has the bodies of the at-least-once dead letters that no target has confirmed. */
  queues: Record<string, {ready: number; held: string[]}>
  /** The name of the policy of each queue and exchange. */
  policies: Record<string, string>
}

/**
 * A TCP server in the node. It reads lines of the form `VHOST PAUSE_MS`, and answers each with a `Snapshot` once five
 * passes over the queues agree, which is more than a dead letter needs for the longest route. Each call to a queue waits
 * behind its pending messages, so a slow machine delays the answer without changing it.
 */
const server = String.raw`
application:set_env(rabbit, dead_letter_worker_consumer_prefetch, 1000),
Held = fun(Q) ->
  {ok, {_, Worker}, _} = ra:local_query(amqqueue:get_pid(Q), fun(State) ->
    [element(2, C) || D <- tuple_to_list(State), element(1, D) == rabbit_fifo_dlx,
                      C <- tuple_to_list(D), element(1, C) == dlx_consumer] end, 60000),
  States = term_to_binary([sys:get_state(W, 60000) || W <- Worker]),
  case re:run(States, "message[0-9]{3}", [global, {capture, first, binary}]) of
    {match, Bodies} -> lists:append(Bodies);
    nomatch -> []
  end
end,
Inspect = fun(Q) ->
  Pid = amqqueue:get_pid(Q),
  true = rabbit_policy:get(<<"expires">>, Q) =/= ${shortExpiryMs},
  case amqqueue:get_type(Q) of
    rabbit_classic_queue ->
      gen_server2:call(Pid, {notify_down, self()}, infinity),
      [{_, Ready}] = rabbit_amqqueue:info(Q, [messages_ready]),
      #{ready => Ready, held => []};
    rabbit_quorum_queue ->
      {ok, {_, Ready}, _} = ra:local_query(Pid, fun rabbit_fifo:query_messages_ready/1, 60000),
      #{last_index := Index, last_applied := Index} = ra:key_metrics(Pid),
      #{ready => Ready, held => Held(Q), index => Index};
    rabbit_stream_queue -> #{ready => 0, held => []}
  end
end,
Name = fun(Object) -> element(4, element(2, Object)) end,
Find = fun(Vhost, Module, Kind, Names) ->
  [Object || N <- Names, {ok, Object} <- [Module:lookup({resource, Vhost, Kind, <<N>>})]]
end,
Settle = fun Pass(Vhost, Pause, Last, Agreed, Left) ->
  Queues = Find(Vhost, rabbit_amqqueue, queue, "abc"),
  case catch maps:from_list([{Name(Q), Inspect(Q)} || Q <- Queues]) of
    Now when Left == 0 -> #{error => iolist_to_binary(io_lib:format("~0p", [Now]))};
    {'EXIT', _} -> timer:sleep(30), Pass(Vhost, Pause, none, 0, Left - 1);
    Last when Agreed == 4 ->
      Objects = Queues ++ Find(Vhost, rabbit_exchange, exchange, "ef"),
      #{queues => Last, policies => maps:from_list([{Name(O), rabbit_policy:name(O)} || O <- Objects])};
    Last -> timer:sleep(Pause), Pass(Vhost, Pause, Last, Agreed + 1, Left);
    Now -> timer:sleep(Pause), Pass(Vhost, Pause, Now, 1, Left - 1)
  end
end,
Serve = fun Next(Socket) ->
  case gen_tcp:recv(Socket, 0) of
    {ok, Line} ->
      [Vhost, Pause] = string:lexemes(Line, " \n"),
      gen_tcp:send(Socket, [rabbit_json:encode(Settle(Vhost, binary_to_integer(Pause), none, 0, 1500)), "\n"]),
      Next(Socket);
    _ -> ok
  end
end,
{ok, Listener} = gen_tcp:listen(0, [binary, {ip, loopback}, {packet, line}, {active, false}, {backlog, 200}]),
gen_tcp:controlling_process(Listener, spawn(timer, sleep, [infinity])),
spawn(fun Accept() -> {ok, Socket} = gen_tcp:accept(Listener), spawn(Accept), Serve(Socket) end),
element(2, inet:port(Listener)).`

/** The interpreter of `rabbitmqctl eval` is too slow for the server. */
const compileAndStart = `
{ok, Tokens, _} = erl_scan:string(${JSON.stringify(`start() -> ${server}`)}),
{ok, Start} = erl_parse:parse_form(Tokens),
{ok, _, Code} = compile:forms([{attribute, 1, module, probe}, Start], [export_all, return_errors]),
code:load_binary(probe, "probe", Code),
probe:start().`

/**
 * Starts the server on a dedicated node, and returns its port. No protocol shows whether dead letters are still on their
 * way, or which ones a quorum queue holds.
 */
export const startProbe = async (node: Broker): Promise<number> => Number(await runCtl(node, 'eval', compileAndStart))
