import './browser'
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { phrase, sentence } from '../src/catalog/chinese'
import { errors } from '../src/catalog/errors'
import { explain } from '../src/catalog/failure'
import { templates } from '../src/catalog/messages'
import { phrases } from '../src/catalog/phrases'
import { capitalized, codeMark, english, manualPages, quoted, quoteMark, withoutReference } from '../src/catalog/template'
import { Failure } from '../src/lib/api'
import { clock } from '../src/lib/format'
import { language, translate } from '../src/lib/i18n'
import { titles } from '../src/pages/overview/words'

const root = '../../../../../' // of the repository; the tests run in ui
const read = (path: string) => readFileSync(root + path, 'utf8')
const all = (text: string, pattern: RegExp) => [...new Set([...text.matchAll(pattern)].map((match) => match[1] ?? ''))].sort()
const joinLiterals = (source: string) => source.replace(/" ?\+\s+"/g, '')

const catalogSource = joinLiterals(read('internal/problem/message/catalog.go'))
const recovery = /const recovery = "(.*)"/.exec(catalogSource)?.[1]
const problems: { codes: string[]; templates: Record<string, string> } = JSON.parse(
  execFileSync('go', ['run', './internal/problem/problemtest/templates'], { cwd: root, encoding: 'utf8' }),
)
const messages = [...catalogSource.replaceAll('" + recovery', `${recovery}"`).matchAll(/^\t"([\w.-]+)": +"(.*)",$/gm)]
const catalog = [...messages.map((match) => match.slice(1)), ...Object.entries(problems.templates)]

test('each code of a problem has a title', () => {
  for (const code of problems.codes) assert.notEqual(translate(titles, code), code)
})

test('each message has a Chinese template with the same placeholders, commands and references', () => {
  assert.deepEqual(Object.keys(templates).sort(), catalog.map(([code]) => code).sort())
  for (const [code = '', source = ''] of catalog) {
    const template = templates[code] ?? ''
    assert.deepEqual(all(template, /\{(\w+)/g), all(source, /\{(\w+)/g), code)
    for (const literal of all(source, /(`[^`]*`|--[\w-]+|docs\/[\w/.#-]+)/g))
      assert.ok(template.includes(literal), `${code}: ${literal}`)
    assert.doesNotMatch(template.replace(/`[^`]*`|\{[^}]*\}/g, '_'), /[a-z]+ [a-z]+/, code)
  }
})

test('each code and reason of an error has a Chinese sentence', () => {
  const codes = all(read('api/errors.go') + read('naming/errors.go'), /^\t(?:Code|Reason|Rule)\w+ +(?:\w+ )?= "(.*?)"/gm)
  assert.ok(codes.includes('invalid') && codes.includes('credentials') && codes.includes('quota'))
  for (const code of codes) assert.ok(errors[code], code)
  for (const [key, wording] of Object.entries(errors)) assert.match([wording].flat().at(-1) ?? '', /\p{Script=Han}/u, key)
})

test('the server has each text that is translated without a code', () => {
  const files = ['server', 'internal', 'consistency', 'raftstore'].flatMap((directory) => goFiles(directory))
  const source = joinLiterals(files.map(read).join('\n') + catalogSource)
  for (const text of Object.keys(phrases)) {
    for (const part of text.split('%s')) assert.ok(source.includes(part.replace(/^[:; ]+|[:; ]+$/g, '')), `${text}: ${part}`)
  }
})

function goFiles(directory: string): string[] {
  return readdirSync(root + directory, { withFileTypes: true }).flatMap((entry) => {
    const path = `${directory}/${entry.name}`
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : goFiles(path)
    return /(?<!_test)\.go$/.test(path) ? [path] : []
  })
}

test('references have the titles of the manual', () => {
  for (const reference of all(catalog.join(' '), /(docs\/[\w/.#-]+)/g)) {
    const [page = '', anchor] = reference.split('#')
    const headings = read(page).split('\n')
    assert.equal(headings[0], `# ${manualPages[page]}`)
    const sections = headings.flatMap((line) => (line.startsWith('## ') ? quoted(line.slice(3)) : []))
    assert.ok(!anchor || sections.some((title) => english(reference).endsWith(title)), reference)
  }
})

test('a message has its parts, clauses, times and durations', () => {
  const time = '2030-01-02T10:00:00Z'
  const health = { code: 'health.no-heartbeat', params: { duration: '1m30s' } }
  assert.equal(
    sentence({ code: 'health.details', params: { lastHeartbeat: time }, parts: { health: [health] } }),
    `已有 1 分 30 秒没有心跳，最后一次心跳在 ${clock(time)}`,
  )
  assert.equal(sentence({ code: 'service.out-of-traffic', params: { drained: '2', noWeight: '1' } }), '2 个已摘流，1 个权重为 0')
  assert.equal(sentence({ code: 'node.down', params: { node: '`{node}[a|b]' } }), '`{node}[a|b] 已宕机')
  assert.equal(english(`since ${time}: \`a ${time}\``), `since ${clock(time)}: ${codeMark}a ${time}${codeMark}`)
})

test('what the catalog lacks keeps the text of the server', () => {
  assert.equal(sentence({ code: 'of.the-future' }), undefined)
  assert.equal(sentence({ code: 'node.dead-voter', parts: { state: [{ code: 'constructor' }] } }), undefined)
  assert.equal(phrase('HTTP status 503 (seen by n1)'), 'HTTP 状态码 503（由 n1 判定）')
  const notReady = 'not ready: local data is not complete'
  for (const reason of ['draining: this node takes no new clients', `${notReady}\nraft: ${notReady}`])
    assert.doesNotMatch(phrase(reason), /[a-z]/)
  assert.equal(phrase('tls: bad record'), quoted('tls: bad record'))
  const future = new Failure({ code: 'of-the-future', text: 'it is so', hint: 'use curl' }, { route: 'GET services' })
  language.set('zh')
  assert.deepEqual(explain(future), { sentence: 'It is so' })
})

test('only a failed change may have taken effect', () => {
  language.set('en')
  const body = { code: 'unavailable', reason: 'unknown-outcome', text: 'context deadline exceeded', hint: '' }
  assert.match(explain(new Failure(body, { route: 'PATCH config', changes: true })).sentence, /may still take effect/)
  assert.doesNotMatch(explain(new Failure(body, { route: 'POST holders/wait' })).sentence, /effect|change/)
})

test('a sentence begins with a capital letter, but a name keeps its spelling', () => {
  const down = { code: 'node.down', params: { node: 'alpha' } }
  assert.equal(capitalized('start alpha', { code: 'fix', params: { node: 'alpha' } }), 'Start alpha')
  assert.equal(capitalized('alpha is down', { code: 'node.dead-voter', parts: { state: [down] } }), 'alpha is down')
  assert.equal(capitalized('a, b cannot', { code: 'c', params: { nodes: 'a, b' } }), 'a, b cannot')
  assert.equal(capitalized('no leader', { code: 'plain', params: { detail: 'no leader' } }), 'No leader')
  assert.equal(capitalized('there is no namespace a'), 'There is no namespace a')
  for (const text of ['orders has no instance', 'it.yaml is empty']) assert.equal(capitalized(text), text)
})

test('each fix can do without its reference', () => {
  for (const [code = '', source = ''] of catalog.filter(([, text]) => text?.includes('docs/'))) {
    for (const text of [source, templates[code] ?? '']) assert.match(withoutReference(text), /^(?!.*docs\/).{6,}$/, code)
  }
})

test('each warning of an import, and each reason for leaving out a file, is translated', () => {
  const source = joinLiterals(
    [...goFiles('internal/config/bundle'), ...goFiles('server/internal/config/transfer')].map(read).join('\n'),
  )
  const texts = all(source, /(?:(?:Warnings|Guesses), fmt\.Sprintf\(|Guesses, |\.unfit = |return key\{\}, )"([^"]+)"/g)
  assert.ok(texts.length > 10)
  for (const text of texts) assert.ok(!phrase(text.replace(/%[dqs]/g, '1')).includes(quoteMark), text)
  assert.equal(phrase('content is blank: give it a value'), '配置内容不能为空')
  assert.equal(phrase('not valid yaml: the key is already defined in line 1'), '不是有效的 yaml：该键已在第 1 行定义')
})
