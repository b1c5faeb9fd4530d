import {readFileSync} from 'node:fs'

import {describe, expect, it} from 'vitest'

import {management, mockOverview} from '../helpers/management.ts'
import {run, runAs} from '../helpers/run.ts'

const {version} = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'))
const brokerVersion = '4.3.6'

describe('version', () => {
  for (const argv of [['version'], ['-q', 'version'], ['-s', 'version'], ['diagnostics', 'version']]) {
    it(`prints both versions, as ${argv.join(' ')}`, async () => {
      mockOverview()
      const stdout = `rmqctl ${version}\nRabbitMQ ${brokerVersion}\n`
      expect(await run(...argv)).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  for (const tool of ['rabbitmqctl', 'rabbitmq-diagnostics', 'rabbitmq-plugins']) {
    it(`prints the version of the broker as ${tool}`, async () => {
      mockOverview()
      expect(await runAs(tool, {}, 'version')).toEqual({exitCode: 0, stdout: `${brokerVersion}\n`, stderr: ''})
    })
  }

  it('prints only its own version for --version, without a request', async () => {
    expect(await run('--version')).toEqual({exitCode: 0, stdout: `rmqctl ${version}\n`, stderr: ''})
  })

  it('prints the version of the broker for rabbitmqctl --version', async () => {
    mockOverview()
    expect(await runAs('rabbitmqctl', {}, '--version')).toMatchObject({exitCode: 0, stdout: `${brokerVersion}\n`})
  })

  it('prints an object as JSON', async () => {
    mockOverview()
    const {stdout} = await runAs('rabbitmqctl', {}, 'version', '--formatter', 'json')
    expect(stdout).toBe(`{"node":"rabbit@one","result":"ok","value":{"version":"${brokerVersion}"}}\n`)
    mockOverview()
    expect(JSON.parse((await run('version', '--formatter', 'json')).stdout)).toMatchObject({
      value: {rmqctl: version, version: brokerVersion},
    })
  })

  it('prints a row as CSV', async () => {
    mockOverview()
    const stdout = `"version"\n"${brokerVersion}"\n`
    expect(await runAs('rabbitmqctl', {}, 'version', '--formatter', 'csv')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('prints nothing in a dry run', async () => {
    expect(await run('version', '--dry-run')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  it('fails like the RabbitMQ CLI tools if no broker responds', async () => {
    management().get('/api/overview').query(true).reply(401, {error: 'not_authorized', reason: 'Login failed'})
    expect(await runAs('rabbitmqctl', {}, 'version')).toMatchObject({exitCode: 77, stdout: ''})
  })

  it('prints its own version without a broker and without settings', async () => {
    management().get('/api/overview').query(true).reply(401, {error: 'not_authorized', reason: 'Login failed'})
    for (const env of [{}, {RMQCTL_PROFILE: 'missing'}]) {
      const {exitCode, stdout, stderr} = await runAs('rmqctl', env, 'version')
      expect({exitCode, stdout}).toEqual({exitCode: 0, stdout: `rmqctl ${version}\n`})
      expect(stderr).toMatch(/^Note: the version of the broker is unknown: /)
    }
  })
})
