// @versions 4.2.5

import {afterAll, beforeAll, expect, it} from 'vitest'
import {parse} from 'yaml'

import {callApi} from '../../helpers/broker/api.ts'
import {GuideRunner} from '../../helpers/live/guide_runner.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {pages, parseCodeBlocks} from '../../helpers/pages.ts'

const page = pages['docs/guides/definitions.md'] ?? ''
const guide = new GuideRunner(broker, page)
const settings = parseCodeBlocks(page).flatMap(({language, text}) => (language === 'yaml' ? [parse(text)] : []))

function listGithubSteps(event: string): string[] {
  const steps: {run?: string; if?: string}[] = settings.find((each) => each.jobs).jobs.rabbitmq.steps
  return steps.filter((step) => step.if?.includes(`'${event}'`) ?? true).flatMap(({run}) => run ?? [])
}

beforeAll(async () => {
  for (const path of ['/vhosts/orders', '/permissions/orders/guest'])
    await callApi(broker, 'PUT', path, {configure: '.*', write: '.*', read: '.*'})
})
afterAll(async () => {
  await callApi(broker, 'DELETE', '/vhosts/orders')
  guide.remove()
})

it('docs/guides/definitions.md has settings for GitHub and GitLab whose steps show the plan, apply it and agree', async () => {
  const github = listGithubSteps('push')
  const {before_script: first, plan, apply} = settings.find((each) => each.plan)
  await guide.run('mkdir definitions')
  const file = guide.steps.find(({script}) => script.includes('cat > orders.yaml'))
  await guide.run(`${file?.script}mv orders.yaml definitions`)
  await callApi(broker, 'DELETE', '/queues/orders/invoices')
  for (const step of github) expect({step, ...(await guide.run(step))}).toMatchObject({step, exitCode: 0})
  await callApi(broker, 'DELETE', '/policies/orders/ttl')
  const gitlab = [...first, ...plan.script, ...apply.script]
  for (const step of gitlab) expect({step, ...(await guide.run(step))}).toMatchObject({step, exitCode: 0})
  expect((await guide.run('rmqctl diff --prune --exit-code definitions')).exitCode).toBe(0)
})

it('the scheduled run of that workflow fails only on drift', async ({onTestFinished}) => {
  const runner = new GuideRunner(broker, page)
  onTestFinished(runner.remove)
  const workflow = listGithubSteps('schedule').join('\n')
  await runner.run('mkdir definitions\necho "{rmqctl: {vhost: orders}, policies: []}" > definitions/orders.yaml')
  await runner.run('rmqctl apply --prune definitions')
  expect(await runner.run(workflow)).toMatchObject({exitCode: 0})
  await callApi(broker, 'PUT', '/policies/orders/manual', {pattern: '^debug$', definition: {'max-length': 1}})
  expect(await runner.run(workflow)).toMatchObject({exitCode: 2})
  expect((await runner.run('cat summary.md')).output).toContain('manual')
})
