%% Runs command lines of one tool in one Erlang runtime, because starting the tool takes longer than most of its work.
%% The tool's own script starts it, so it has the same environment, but `escript:start` never runs. Each command line
%% arrives from a socket, as a packet of arguments that end in NUL. The response is a packet with the exit code, the length of
%% stdout, stdout and stderr. The runtime ends when the socket closes.
-module(persistent_cli).
-export([start/1]).

start([Port, Directory]) ->
    [Escript] = init:get_plain_arguments(),
    {ok, Sections} = escript:extract(Escript, []),
    {ok, _} = zip:unzip(proplists:get_value(archive, Sections), [{cwd, Directory}]),
    ok = code:add_pathsz([Directory | filelib:wildcard(filename:join(Directory, "*/ebin"))]),
    {ok, _} = application:ensure_all_started(rabbitmqctl),
    {ok, Socket} = gen_tcp:connect({127, 0, 0, 1}, list_to_integer(Port), [binary, {packet, 4}, {active, false}]),
    loop(Socket).

%% In Debian's 4.x, `main` does the work of Elixir's escript, and `main1` is RabbitMQ's own part.
main(Args) ->
    {module, Module} = code:ensure_loaded('Elixir.RabbitMQCtl'),
    case erlang:function_exported(Module, main1, 1) of
        true -> Module:main1(Args);
        false -> Module:main(Args)
    end.

loop(Socket) ->
    case gen_tcp:recv(Socket, 0) of
        {ok, Line} ->
            ok = gen_tcp:send(Socket, respond(lists:droplast(binary:split(Line, <<0>>, [global])))),
            loop(Socket);
        {error, closed} -> halt(0)
    end.

respond(Args) ->
    Original = whereis(standard_error),
    [Stdout, Stderr] = [spawn_link(fun() -> device([]) end) || _ <- [1, 2]],
    unregister(standard_error),
    register(standard_error, Stderr),
    {Pid, Monitor} = spawn_monitor(fun() ->
        group_leader(Stdout, self()),
        main(Args)
    end),
    Code = receive
        {'DOWN', Monitor, process, Pid, {shutdown, Number}} when is_integer(Number) -> Number;
        {'DOWN', Monitor, process, Pid, _} -> 1
    end,
    unregister(standard_error),
    register(standard_error, Original),
    Text = printed(Stdout),
    [<<Code:32, (byte_size(Text)):32>>, Text, printed(Stderr)].

printed(Device) ->
    Device ! {stop, self()},
    receive {Device, Text} -> Text end.

%% Replaces stdout or stderr by a process that collects the text. As stdin it is empty.
device(Before) ->
    receive
        {io_request, From, Ref, Request} ->
            {Reply, Text} = reply(Request),
            From ! {io_reply, Ref, Reply},
            device([Text | Before]);
        {stop, From} ->
            From ! {self(), iolist_to_binary(lists:reverse(Before))}
    end.

reply({put_chars, Encoding, Chars}) -> {ok, unicode:characters_to_binary(Chars, Encoding, unicode)};
reply({put_chars, Encoding, M, F, A}) -> reply({put_chars, Encoding, apply(M, F, A)});
reply({put_chars, Chars}) -> reply({put_chars, latin1, Chars});
reply({put_chars, M, F, A}) -> reply({put_chars, latin1, M, F, A});
reply({requests, Requests}) ->
    {Replies, Texts} = lists:unzip([reply(Request) || Request <- Requests]),
    {lists:last(Replies), Texts};
reply(getopts) -> {[{binary, true}, {encoding, unicode}], []};
reply({setopts, _}) -> {ok, []};
reply({get_geometry, _}) -> {{error, enotsup}, []};
reply(_) -> {eof, []}.
