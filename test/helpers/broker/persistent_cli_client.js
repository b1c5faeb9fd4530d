#!/usr/bin/env node
// Runs the tool that its link is named after, in the residents behind the URL in RESIDENTS.
import {request} from 'node:http'
import {basename} from 'node:path'

const [, link = '', ...args] = process.argv
const tool = basename(link)
// Ansible's modules call the node `rabbit` by default.
const argv = args.map((arg) => (arg === 'rabbit' ? process.env.RESIDENTS_NODE : arg))

request(process.env.RESIDENTS, {method: 'POST'}, (response) => {
  const parts = []
  response.on('data', (part) => parts.push(part))
  response.on('end', () => {
    const {stdout, stderr, exitCode} = JSON.parse(Buffer.concat(parts).toString())
    process.stdout.write(stdout)
    process.stderr.write(stderr)
    process.exitCode = exitCode
  })
}).end(JSON.stringify({tool, args: argv}))
