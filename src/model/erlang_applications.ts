import {supports} from './capabilities.ts'

/** The applications of Erlang/OTP and of the RabbitMQ core, across all versions. They are not plugins. */
const coreApplications = new Set(
  (
    'amqp10_common asn1 aten common_test compiler credentials_obfuscation crypto csv cuttlefish eldap enough erts eunit ' +
    'ftp gen_batch_server getopt goldrush horus inets jsx kernel khepri khepri_mnesia_migration lager mnesia observer ' +
    'observer_cli os_mon osiris parsetools public_key ra rabbit rabbit_common rabbitmq_prelaunch ranch recon redbug ' +
    'runtime_tools sasl seshat snmp ssh ssl stdlib stdout_formatter syntax_tools syslog sysmon_handler systemd tftp thoas ' +
    'tools wx xmerl'
  ).split(' '),
)

/** Whether an application belongs to Erlang/OTP or the core of RabbitMQ `version`, and not to a plugin. */
export const isCoreApplication = (name: string, version: string): boolean =>
  coreApplications.has(name) || (name === 'cowlib' && supports(version, 'cowlibInCore'))
