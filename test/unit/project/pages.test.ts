import {existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {dirname, join} from 'node:path'
import {fileURLToPath} from 'node:url'
import {parse} from 'shell-quote'
import {expect, it} from 'vitest'
import {createCommand, parseNested} from '../../../src/cli/oclif/scope.ts'
import {CertificateAuthority} from '../../helpers/certificates.ts'
import {createTestContext} from '../../helpers/context.ts'
import {blockNetwork} from '../../helpers/network.ts'
import {pages, parseCodeBlocks, parseSteps} from '../../helpers/pages.ts'
import {run} from '../../helpers/run.ts'
import {manifest, sourceConfig} from '../../helpers/sources.ts'

blockNetwork()

const root = new URL('../../../', import.meta.url)

const commands = Object.values(manifest.commands)
  .flatMap(({id, aliases}) => [id, ...aliases])
  .map((id) => id.replace(':', ' '))

/** The names by which GitHub links to the headings of a page. */
const anchorsOf = (page: string) =>
  [...page.replaceAll(/^```.*?^```$/gms, '').matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-'),
  )

const linksOf = (page: string) => [...page.matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]*))?\)/g)]

/** Tests a rule for all pages. A failure lists each violation with its page. */
function testPages(title: string, findViolations: (text: string, page: string) => string[]) {
  it(title, () => {
    const violations = Object.entries(pages).flatMap(([page, text]) =>
      findViolations(text, page).map((violation) => `${page}: ${violation}`),
    )
    expect(violations).toEqual([])
  })
}

testPages('no page has a broken link', (text, page) => {
  const broken = linksOf(text).filter(([, file, anchor]) => {
    const target = file ? new URL(file, new URL(page, root)) : new URL(page, root)
    if (!existsSync(target)) return true
    return anchor !== undefined && !anchorsOf(readFileSync(target, 'utf8')).includes(anchor)
  })
  return broken.map(([link]) => link)
})

it('docs/README.md links to every page in the directory', () => {
  const linked = linksOf(pages['docs/README.md'] ?? '').map(([, file]) => `docs/${file}`)
  expect(linked.sort()).toEqual(
    Object.keys(pages)
      .filter((page) => /^docs\/(?!README)/.test(page))
      .sort(),
  )
})

testPages('pages cite only files that exist', (text) => {
  const cited = [...text.matchAll(/`((?:src|test|scripts)\/[a-z\d_/.]+)`/g)].map(([, path = '']) => path)
  return cited.filter((path) => !existsSync(new URL(path, root)))
})

testPages('GitHub workflows install Node.js 26 before rmqctl', (text) =>
  parseCodeBlocks(text)
    .map((block) => block.text)
    .filter((yaml) => yaml.includes('runs-on:') && !/node-version: 26\b.*npm install -g/s.test(yaml)),
)

it('the source cites only pages that exist', () => {
  const files = globSync('{src,scripts,test,.github}/**/*.{ts,js,yml}', {cwd: fileURLToPath(root)})
  const cited = new Set(
    files.flatMap((file) => readFileSync(new URL(file, root), 'utf8').match(/\bdocs\/[\w/-]+\.md/g) ?? []),
  )
  expect(cited).toContain('docs/reference/safety.md')
  expect([...cited].filter((page) => !(page in pages))).toEqual([])
})

it('README.md has at most 100 lines', () => expect(pages['README.md']?.split('\n').length).toBeLessThanOrEqual(101))

testPages('pages name only commands that exist', (text) => {
  const named = [...text.matchAll(/`rmqctl ([a-z]\w*)\b(?! …)( \w+)?/g)]
  const unknown = named.filter(
    ([, first = '', second = '']) => ![first, first + second].some((id) => commands.includes(id)),
  )
  return unknown.map(([line]) => line)
})

it('examples that cannot be tested have valid command lines', async () => {
  const steps = Object.values(pages)
    .flatMap(parseSteps)
    .filter(({isTested}) => !isTested)
  const lines = steps.flatMap(({script}) => script.replaceAll('\\\n', '').match(/(?<=^rmqctl ).*/gm) ?? [])
  expect(lines).not.toEqual([])
  for (const line of lines) {
    const [id = '', ...argv] = parse(line).map(String)
    const context = createTestContext()
    const invocation = await parseNested(context, sourceConfig, id, argv)
    await expect(createCommand({invocation, context}).checkCommandLine(), line).resolves.toBeUndefined()
  }
})

it('docs/reference/rabbitmqadmin.md has command lines of rmqctl that are complete', async () => {
  const rows = (pages['docs/reference/rabbitmqadmin.md'] ?? '').matchAll(/^\| .* \| (.*) \|$/gm)
  const codes = [...rows].flatMap(([, cell = '']) => [...cell.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code))
  const all = codes.filter((code) => commands.some((id) => code.startsWith(`${id} `)) && !/…| [<>] | F$/.test(code))
  // A batch refuses these.
  const removals = all.filter((code) => /^get_messages .*--(remove|reject)/.test(code))
  // With no time for a request, a valid command line times out.
  for (const line of removals) expect(await run('--timeout=0', ...line.split(' '))).toMatchObject({exitCode: 75})
  const lines = all.filter((code) => !removals.includes(code))
  expect(all.length).toBeGreaterThan(50)
  const file = join(mkdtempSync(join(tmpdir(), 'lines-')), 'lines.txt')
  writeFileSync(file, lines.join('\n'))
  expect(await run('--dry-run', 'batch', file)).toMatchObject({
    exitCode: 0,
    stderr: 'Dry run: nothing was changed.\n',
  })
  rmSync(dirname(file), {recursive: true})
})

it('docs/reference/configuration.md shows a valid configuration file', async () => {
  const {directory, cert} = new CertificateAuthority()
  const example = parseCodeBlocks(pages['docs/reference/configuration.md'] ?? '').find(
    ({language}) => language === 'toml',
  )
  writeFileSync(join(directory, 'config.toml'), example?.text ?? '', {mode: 0o600})
  writeFileSync(join(directory, 'alice.password'), 'hunter2', {mode: 0o600})
  expect(cert).toBe(join(directory, 'ca.pem'))
  expect(await run('--config', join(directory, 'config.toml'), 'config', 'check')).toMatchObject({exitCode: 0})
  rmSync(directory, {recursive: true})
})
