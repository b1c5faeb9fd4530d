import {isAtLeast} from './versions.js'

/** The applications of Erlang and of RabbitMQ itself, in all releases. They are not plugins. */
const core = new Set(
  (
    'amqp10_common asn1 aten common_test compiler credentials_obfuscation crypto csv cuttlefish eldap enough erts eunit ' +
    'ftp gen_batch_server getopt goldrush horus inets jsx kernel khepri khepri_mnesia_migration lager mnesia observer ' +
    'observer_cli os_mon osiris parsetools public_key ra rabbit rabbit_common rabbitmq_prelaunch ranch recon redbug ' +
    'runtime_tools sasl seshat snmp ssh ssl stdlib stdout_formatter syntax_tools syslog sysmon_handler systemd tftp thoas ' +
    'tools wx xmerl'
  ).split(' '),
)

/**
 * Whether every node runs this application. If not, it is a plugin or belongs to one.
 *
 * @param release of the broker: from 4.1 on, RabbitMQ itself needs `cowlib`
 */
export const isCore = (name: string, release: string): boolean =>
  core.has(name) || (name === 'cowlib' && isAtLeast(release, '4.1'))
