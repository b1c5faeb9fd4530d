#!/usr/bin/env node
// Runs the tool that its link is named after, on the CLI server at CLI_SERVER_URL.
import {request} from 'node:http'
import {basename} from 'node:path'

const [, link = '', ...args] = process.argv
const tool = basename(link)
// Ansible's modules call the node `rabbit` by default.
const argv = args.map((arg) => (arg === 'rabbit' ? process.env.CLI_SERVER_NODE : arg))

request(process.env.CLI_SERVER_URL, {method: 'POST'}, (response) => {
  const parts = []
  response.on('data', (part) => parts.push(part))
  response.on('end', () => {
    const {stdout, stderr, exitCode} = JSON.parse(Buffer.concat(parts).toString())
    process.stdout.write(stdout)
    process.stderr.write(stderr)
    process.exitCode = exitCode
  })
}).end(JSON.stringify({tool, args: argv}))
