import './browser'
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { guardOf, namespaces } from '../src/kit/namespace'
import type { Namespace } from '../src/lib/types.gen'

const list = (text: string) => text.trim().split(/,\s+/)

// Each route that the console calls with another method than GET is in one of these lists.
const reads = list(`
  POST appconfig/check, POST appconfig/merge, POST checks/probe, POST configs/search, POST configs/wait, POST holders/wait,
  POST removals/wait
`)
const outsideNamespaces = list(`
  POST session, POST session/start, DELETE session, DELETE sessions, PUT password,
  POST user, POST users, PUT users/{user}, DELETE users/{user}, PATCH user/roles,
  PUT roles/{role}, DELETE roles/{role}, PUT binding, DELETE binding, POST secrets, DELETE secrets/{id},
  PUT switches, DELETE switches, POST node/drain, DELETE node/drain, POST leave, DELETE nodes/{node}`)
const single = list(`
  PATCH config, DELETE config, POST config/restore, PUT config/release, DELETE config/release, POST config/release/promote,
  POST instances, PATCH service, DELETE service, POST service/dismiss, PATCH checks/settings,
  POST namespaces, PATCH namespaces, PUT appconfig/syntax, POST proposal/reject`)
const several = list(`
  POST configs/import, POST configs/clone, POST configs/undo, DELETE configs, POST snapshot, DELETE namespaces, POST proposal/approve,
  POST configs/restore, POST instances/steps, POST instances/drain, DELETE instances/drain`)

// These use a route for several items, and need no guard.
const exempt: Record<string, string> = {
  'pages/configurations/restore.ts undoRemoval': 'restores one configuration',
  'pages/service/changes.ts clearOverride': 'changes one instance',
  'pages/service/changes.ts harmOf': 'is a dry run',
  'pages/service/drainform.tsx ChangeDrain': 'changes the reason and the end of a drain, whose instances have no traffic',
  'pages/settings/backup.tsx Save': 'is a dry run',
  'pages/settings/backup.tsx Backup': 'restores only through Confirm, which has the guard',
}

const guards = /\bdamage[=:]|\buseGuard\(|\bisGuarded\(|\bchange\(\{|<PlanDialog\b|<Transfer\b/
const routesIn = (code: string) => [...code.matchAll(/['`]((?:POST|PUT|PATCH|DELETE) [^'`]+)['`]/g)].map((m) => m[1] ?? '')

/** The declarations at the top level of all sources, without comments. */
const declarations = readdirSync('src', { recursive: true, encoding: 'utf8' })
  .filter((file) => /\.tsx?$/.test(file) && !/^catalog|\.gen\./.test(file))
  .flatMap((file) => {
    const source = readFileSync(join('src', file), 'utf8').replace(/^\s*(\/\/|\/?\*).*$/gm, '')
    const imports = [...source.matchAll(/^import \{([^}]*)\} from '(\..*)'/gm)].flatMap(([, names = '', from = '']) =>
      list(names).map((name) => `${join(dirname(file), from)} ${name.replace(',', '')}`),
    )
    return source.split(/^(?=\w)/m).flatMap((code) => {
      const name = /^(?:export )?(?:async )?(?:function|const|let) (\w+)/.exec(code)?.[1]
      return name ? [{ id: `${file} ${name}`, file, name, code, imports }] : []
    })
  })
type Declaration = (typeof declarations)[number]

const usersOf = (used: Declaration) =>
  declarations.filter(
    (d) =>
      d !== used &&
      (d.file === used.file || d.imports.includes(used.id.replace(/\.tsx? /, ' '))) &&
      new RegExp(`(?<![\\w.'])${used.name}[(,)}]|: ${used.name} }`).test(d.code),
  )

test('each route that writes is classified', () => {
  const known = [...reads, ...outsideNamespaces, ...single, ...several]
  const unknown = declarations.flatMap((d) => routesIn(d.code).flatMap((r) => (known.includes(r) ? [] : `${d.id}: ${r}`)))
  assert.deepEqual(unknown, [])
})

test('each action that can change several items passes the guard', () => {
  const writers = new Set(declarations.filter((d) => routesIn(d.code).some((r) => several.includes(r))))
  const unguarded: string[] = []
  // The set grows by the users of each function without the guard. The search ends at a component.
  for (const writer of writers) {
    if (guards.test(writer.code) || writer.id in exempt) continue
    const users = /^[A-Z]/.test(writer.name) ? [] : usersOf(writer)
    if (!users.length) unguarded.push(writer.id)
    for (const user of users) writers.add(user)
  }
  assert.deepEqual(unguarded, [])
  const found = [...writers].map((d) => d.id)
  const unused = Object.keys(exempt).filter((id) => !found.includes(id))
  assert.deepEqual(unused, [])
})

test('the guard asks for the production namespaces of several items', () => {
  assert.equal(guardOf({ of: ['test', 'test'] }), 'test', 'the namespaces are not known yet')
  namespaces.set([{ id: 'prod', production: true }, { id: 'eu', production: true }, { id: 'test' }] as Namespace[])
  assert.equal(guardOf({ of: ['test', 'test', 'prod'] }), undefined)
  assert.equal(guardOf({ of: ['prod', 'prod', 'test'] }), 'prod')
  assert.equal(guardOf({ of: ['prod', 'eu'] }), 'eu, prod')
  assert.equal(guardOf({ of: ['new', 'new'] }), 'new')
  assert.equal(guardOf({ of: ['prod'], whole: true }), 'prod')
})
