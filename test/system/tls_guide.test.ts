// @versions 4.2.5

import {execFileSync} from 'node:child_process'
import {copyFileSync, rmSync} from 'node:fs'
import {join} from 'node:path'

import {expect, it, onTestFinished} from 'vitest'
import {CertificateAuthority} from '../helpers/certificates.ts'
import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {GuideRunner} from '../helpers/live/guide_runner.ts'
import {readSection} from '../helpers/pages.ts'
import {requireProgram} from '../helpers/programs.ts'
import {findUnusedPort} from '../helpers/servers.ts'

it('the guide to TLS has examples that run on a broker with a self-signed certificate', async () => {
  const clientCa = new CertificateAuthority()
  onTestFinished(() => rmSync(clientCa.directory, {recursive: true}))
  const client = clientCa.sign('client', 'DNS:client.example')
  const [certfile, keyfile] = [join(clientCa.directory, 'broker.pem'), join(clientCa.directory, 'broker.key')]
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=mq -addext subjectAltName=DNS:mq.internal,IP:127.0.0.1'
  execFileSync(requireProgram('openssl'), [...request.split(' '), '-out', certfile, '-keyout', keyfile], {
    stdio: 'pipe',
  })
  const port = await findUnusedPort()
  const settings = {
    ip: '127.0.0.1',
    port,
    certfile,
    keyfile,
    cacertfile: clientCa.cert,
    verify: 'verify_peer',
    fail_if_no_peer_cert: false,
  }
  const broker = await startNode({
    config: Object.entries(settings).map(([key, value]) => `management.ssl.${key} = ${value}`),
  })
  onTestFinished(() => broker.stop())

  const guide = new GuideRunner(
    {...broker, url: `https://127.0.0.1:${port}`},
    readSection('docs/guides/connecting.md', 'TLS'),
  )
  onTestFinished(guide.remove)
  const files = {'ca.pem': certfile, 'client.pem': client.cert, 'client.key': client.key}
  for (const [name, source] of Object.entries(files)) copyFileSync(source, join(guide.directory, name))
  expect(guide.steps).not.toEqual([])
  await guide.expectStepsToMatch()
})
