import type {Broker} from '../broker/index.ts'
import {evalErlang} from './tools.ts'

/** Replaces the only replica of a quorum queue with one that starts no election, as after an interrupted declaration. */
export const makeLeaderless = (broker: Broker, vhost: string, queue: string) =>
  evalErlang(
    broker,
    `Name = '${vhost}_${queue}',
     {ok, Config} = ra_log:read_config(ra_env:server_data_dir(quorum_queues, ra_directory:uid_of(quorum_queues, Name))),
     ok = ra:force_delete_server(quorum_queues, {Name, node()}),
     Uid = ra:new_uid(<<"leaderless">>),
     ok = ra:start_server(quorum_queues, Config#{uid => Uid, log_init_args => #{uid => Uid}})`,
  )
