import {describe, expect, it} from 'vitest'

import {suggestCommand} from '../../../../src/cli/parser/command_suggestions.ts'
import {lookUpCommand, readManifest} from '../../../../src/cli/parser/manifest.ts'
import {identifyTool} from '../../../../src/cli/parser/tools.ts'
import {shellQuote} from '../../../../src/lib/shell_quote.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs, withStreams} from '../../../helpers/run.ts'
import {sourceConfig} from '../../../helpers/sources.ts'

mockNetwork()

const stderrOf = async (line: string) => {
  const {exitCode, stderr} = await run(...line.split(' '))
  expect(exitCode).toBe(64)
  return stderr
}

describe('an unknown command', () => {
  it.each([
    ['list_shovels', 'shovel_status'],
    ['list_alarms', 'diagnostics alarms'],
    ['list-queues', 'list_queues'],
    ['lsit_queues', 'list_queues'],
    ['delte_queue', 'delete_queue'],
    ['get_policy', 'list_policies'],
    ['declare_user', 'add_user'],
    ['create_vhost', 'add_vhost'],
    ['clear_queue', 'purge_queue'],
    ['queues list', 'list_queues'],
    ['help queues list', 'list_queues'],
    ['queues delete --name jobs', 'delete_queue'],
    ['list user permissions', 'list_user_permissions'],
    ['connections close', 'close_connection'],
    ['policies delete', 'clear_policy'],
    ['policies delete_definition_keys', 'update_policy'],
    ['health_check local_alarms', 'diagnostics check_local_alarms'],
    ['streams declare', 'declare_queue --type stream'],
  ])('%s suggests %s', async (guess, suggestion) => {
    expect(await stderrOf(guess)).toContain(`Did you mean 'rmqctl ${suggestion}'?`)
  })

  it.each(['restart', 'rest', 'stomp', 'shutdown_status', 'list', 'delete'])('%s has no suggestion', async (guess) => {
    expect(await stderrOf(guess)).not.toContain('Did you mean')
  })

  const tool = identifyTool('rmqctl')
  const manifest = readManifest(sourceConfig, tool)
  const objects = new Set(
    manifest.commands
      .values()
      .flatMap(({id, effect}) => (effect === 'write' ? (/_(.*)/.exec(id)?.slice(1) ?? []) : [])),
  )
  const suggestFor = (verb: string) =>
    [...objects].flatMap(
      (object) => suggestCommand({manifest, tool, topic: '', name: `${verb}_${object}`, args: []}) ?? [],
    )

  it.each(['list', 'describe', 'detail', 'check', 'see', 'read'])('%s_… never suggests a write', (verb) => {
    expect(objects).toContain('queue')
    // The lists and checks of the node's CLI tool count as changes too.
    for (const line of suggestFor(verb).filter((each) => !each.includes(`${verb}_`)))
      expect(lookUpCommand(manifest, tool, line.split(' ')).command?.entry.effect, line).toBe('read')
  })

  it.each(['declare', 'create', 'define', 'get', 'set', 'start', 'restart'])(
    '%s_… never suggests a removal',
    (verb) => {
      expect(objects).toContain('queue')
      expect(
        suggestFor(verb).filter((line) => /\b(delete|clear|close|purge|remove|reset|stop|forget)/.test(line)),
      ).toEqual([])
    },
  )
})

describe('an invalid option', () => {
  const dashValue = '--ssh needs a value: if it starts with a dash, attach it with ='

  it.each([
    [['list_queues', '--ssh', '-J a b'], dashValue],
    [['--ssh', '-J a b', 'list_queues'], dashValue],
    [['--ssh', '-J a b', 'list_queues', 'name'], dashValue],
    [['list_queues', '--ssh'], '--ssh needs a value'],
    [['list_queues', '--password', '-s3cret'], '--password needs a value: if it starts with a dash, attach it with ='],
    [['list_queues', '-xyz'], 'unknown option -x'],
    [['-xyz', 'list_queues'], 'unknown option -x'],
    [['list_queues', '-A', '-xyz', '-wv'], 'unknown option -x; unknown option -w (did you mean --watch?)'],
    [['list_queues', '-porders'], '-p needs a value after a space'],
    [['list_queues', '-ualice:s3cret'], 'unknown option -u (did you mean --username?)'],
  ])('is reported once in %j', async (argv, message) => {
    const {exitCode, stderr} = await run(...argv)
    expect([exitCode, stderr.split('\n')[0]]).toEqual([64, `Error: ${message}`])
  })

  it.each([
    ['--host mq list_queues', 'Unknown option --host. Did you mean --url?'],
    ['list_queues --host mq', 'unknown option --host (did you mean --url?)'],
    ['list_queues --vhots orders', 'unknown option --vhots (did you mean --vhost?)'],
    ['delete_user app --idempotently', 'unknown option --idempotently (did you mean --if-exists?)'],
    ['add_user app s3cret --admin', 'unknown option --admin\n'],
    ['add_user app --tags=hunter2', 'unknown option --tags (use set_user_tags afterwards)\n'],
    ['add_user app --if-not-exist', '(did you mean --if-not-exists?)'],
    ['add_user app s3cret --timeout soon', 'invalid value for --timeout: soon (expected an integer)'],
  ])('is named in %s', async (line, text) => {
    expect(await stderrOf(line)).toContain(text)
  })

  it.each(['--bunny', '-bunny', '--bunny7 extra'])('is not named if %s may be the password', async (password) => {
    const stderr = await stderrOf(`add_user app ${password}`)
    expect(stderr).toContain('put -- before a secret')
    expect(stderr).not.toContain('bunny')
  })
})

describe('a guessed column or option', () => {
  it.each([
    ['list_queues name ready unacked', 'Did you mean messages_ready for ready, messages_unacknowledged for unacked?'],
    ['list_queues --sort Total', 'Did you mean messages?'],
    ['delete_queue --where ready=0', 'Did you mean messages_ready?'],
    ['list_channels prefetch', 'Did you mean prefetch_count?'],
    ['list_connections heartbeat', 'Did you mean timeout?'],
    ['list_users --sort name', 'Did you mean user?'],
    ['list_queues vhost name', 'add --all-vhosts'],
    ['publish_message --queue q', 'use --routing-key with the name of the queue'],
    ['purge_queue --queue q', '<queue> is an argument'],
    ['clear_permissions --user bob', '<username> is an argument'],
    ['list_queues --sort-by name', 'did you mean --sort?'],
    ['get_messages q --limit 5', 'did you mean --count?'],
    ['declare_queue q --durable', 'durable unless'],
  ])('%s gets advice, except in compatibility mode', async (line, advice) => {
    expect(await stderrOf(line)).toContain(advice)
    expect((await runAs('rabbitmqctl', {}, ...line.split(' '))).stderr).not.toContain(advice)
  })
})

describe('an unknown environment variable', () => {
  const onTerminal = withStreams({stderr: {isTTY: true}})
  const warn = async (env: NodeJS.ProcessEnv, program = 'rmqctl') =>
    (await onTerminal.runAs(program, env, 'list_hashes')).stderr

  it.each([
    ['RMQCTL_USER', '. Did you mean RMQCTL_USERNAME?'],
    ['RMQCTL_PASWORD', '. Did you mean RMQCTL_PASSWORD?'],
    ['RMQCTL_HOST', '. Did you mean RMQCTL_URL?'],
    ['RMQCTL_DRYRUN', '. Did you mean RMQCTL_DRY_RUN?'],
    ['RMQCTL_PASSWORD_COMMAND', ': set it in a profile instead.'],
  ])('%s is reported without its value, except in compatibility mode', async (name, advice) => {
    expect(await warn({[name]: 's3cret'})).toBe(`Warning: ${name} is ignored${advice}\n`)
    expect(await warn({[name]: 's3cret'}, 'rabbitmqctl')).toBe('')
  })

  it('is reported only by diagnostic commands if it may belong to a script', async () => {
    const env = {RMQCTL_VERSION: '1', RMQCTL_HOST: 'mq', RMQCTL_URL: 'https://mq', RMQCTL_USER: '', RMQCTL_TAB_MS: '9'}
    expect(await warn(env)).toBe('')
    const {stderr} = await runAs('rmqctl', env, 'config', 'show')
    expect(stderr.match(/RMQCTL_\w+/g)).toEqual(['RMQCTL_VERSION', 'RMQCTL_HOST'])
  })
})

it.each([
  [['rabbitmqctl', 'add_user', 'web', 's3cret'], "Did you mean 'rmqctl add_user'?"],
  [['rabbitmq-plugins', 'list'], "Did you mean 'rmqctl plugins list'?"],
  [['bind_queue', 'failed', 'dlx'], "Did you mean 'rmqctl declare_binding'?"],
  [['declare_queue', 'work', '--dead-letter-exchange', 'dlx'], '--argument x-dead-letter-exchange='],
  [['--via', 'docker exec -i mq rabbitmqctl', 'stop_app'], 'must not end in rabbitmqctl'],
  [['import_definitions', 'scripts/demo/shop.yaml'], 'For YAML, use apply.'],
])('advises on %j, a habit from other tools', async (argv, advice) => {
  expect((await run(...argv)).stderr).toContain(advice)
})

describe('a global option after help', () => {
  const hint = "For the global options, run 'rmqctl help options'.\n"
  const terminal = withStreams({stdout: {isTTY: true}})

  it.each(['help --via', 'help -p', 'help -A', 'diagnostics help --url'])(
    'adds a hint to the error of %s',
    async (line) => {
      expect(await stderrOf(line)).toContain(hint)
    },
  )

  it('adds a hint to the index on a terminal, but not in a pipe', async () => {
    expect(await terminal.run('help', '--via-always')).toMatchObject({exitCode: 0, stderr: hint})
    expect(await run('help', '--via-always')).toEqual(await run('help'))
  })

  it.each([
    ['rmqctl', '--via-always help', 0],
    ['rmqctl', 'help --list-commands', 0],
    ['rmqctl', 'help list_queues -q', 0],
    ['rmqctl', 'list_queues --via', 64],
    ['rabbitmqctl', 'help --via', 64],
    ['rabbitmqctl', 'help -q', 0],
  ])('is not assumed in %s %s', async (program, line, exitCode) => {
    expect(await terminal.runAs(program, {}, ...line.split(' '))).toMatchObject({
      exitCode,
      stderr: expect.not.stringContaining(hint),
    })
  })
})

describe('an unquoted template of --via', () => {
  it.each([
    ['--via docker exec -i c stop_app', 'docker exec -i CONTAINER'],
    ['--via docker compose exec -T c stop_app', 'docker exec -i CONTAINER'],
    ['stop_app --via=podman exec c', 'podman exec -i CONTAINER'],
    ['--via kubectl exec -n mq pod -- stop_app', 'kubectl exec -i POD --'],
    ['--via ssh mq1 stop_app', 'ssh {host} {command}'],
    ['--via ssh -tt mq1 stop_app', 'ssh {host} {command}'],
    ['--via sudo -u rabbitmq stop_app', 'sudo -u USER'],
    ['--via sudo docker exec c stop_app', 'sudo docker exec -i CONTAINER'],
  ])('gets a hint in %s', async (line, example) => {
    expect(await stderrOf(line)).toContain(`Put the whole template in quotes, as in --via ${shellQuote(example)}.\n`)
  })

  it.each(['docker exec -i c', 'local', 'sudo', './on-node'])(
    'is not assumed for the complete template %s',
    async (via) => {
      expect(await run('--via', via, 'stop_app', 'now')).toEqual(await run('stop_app', 'now'))
    },
  )

  it.each(['--via docker exec -i c stop_app', '--via ssh mq1 stop_app'])(
    'gets no hint in rabbitmqctl %s',
    async (line) => {
      expect(await runAs('rabbitmqctl', {}, ...line.split(' '))).toMatchObject({
        exitCode: 64,
        stderr: expect.not.stringContaining('template in quotes'),
      })
    },
  )
})
