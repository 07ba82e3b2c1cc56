import './comparison.css'
import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Facts, Status, Text } from '../../kit/display'
import { Await, Notice } from '../../kit/notice'
import { Table } from '../../kit/table'
import { call } from '../../lib/api'
import { number } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import type { ComparedConfig, ComparedKey, ConfigState, KeyComparison, KeyCounts } from '../../lib/types.gen'
import { Changes } from '../configuration/diff'
import { differing, type Version, words } from '../configuration/model'

const keys = (n: number) => (n === 1 ? '1 key' : `${number(n)} keys`)

const t = messages({
  keys: ['Keys that are missing or differ', '缺失或不同的配置项'],
  key: ['Key', '配置项'],
  missing: ['Missing', '缺失'],
  empty: ['(empty)', '（空）'],
  someMissing: [(n: number) => `${keys(n)} missing`, (n) => `缺失 ${number(n)} 项`],
  someDiffer: [(n: number) => `${keys(n)} ${n === 1 ? 'differs' : 'differ'}`, (n) => `${number(n)} 项不同`],
  someEqual: [(n: number) => `${number(n)} equal`, (n) => `${number(n)} 项相同`],
  sameKeys: ['Same keys and values', '配置项及其值均相同'],
  onlyAttributes: ['Only attributes', '仅属性不同'],
  reveal: [(key: string) => `Show the value of ${key}`, (key) => `显示 ${key} 的值`],
  truncated: [
    'Some keys or values are left out or shortened. The file diff has all.',
    '部分配置项或值已省略或截断，完整内容见文件差异。',
  ],
  format: [
    (id: string) => `The content in ${id} is not YAML, properties or JSON`,
    (id) => `${id} 中的内容不是 YAML、properties 或 JSON`,
  ],
  encrypted: [(id: string) => `The content in ${id} is encrypted`, (id) => `${id} 中的内容已加密`],
  secret: [(id: string) => `The content in ${id} is secret`, (id) => `${id} 中的内容是机密`],
  unparsable: [(id: string) => `The content in ${id} cannot be parsed into keys`, (id) => `${id} 中的内容无法解析为配置项`],
  tooLarge: [
    (id: string) => `The content in ${id} is too large to compare by key`,
    (id) => `${id} 中的内容过大，无法按配置项对比`,
  ],
  showDiff: ['Show the file diff', '显示文件差异'],
  hideDiff: ['Hide the file diff', '隐藏文件差异'],
  unmasked: ['It does not mask passwords.', '其中的密码不会被遮盖。'],
})

const reasons = ['format', 'encrypted', 'secret', 'unparsable', 'tooLarge'] as const

type Names = [here: string, there: string]

/** Says in a few words how the two sides of a row differ, if that is known. */
export function KeySummary({ of: { state, here, there, keys } }: { of: ComparedConfig }) {
  if (state === 'different' && here?.md5 === there?.md5) return <span class="muted">{t.onlyAttributes}</span>
  return keys ? <Counts of={keys} /> : null
}

function Counts({ of, withEqual }: { of: KeyCounts; withEqual?: boolean }) {
  const missing = of.onlyHere + of.onlyThere
  if (!missing && !of.different) return <span class="muted">{t.sameKeys}</span>
  const others = [of.different && t.someDiffer(of.different), withEqual && of.equal && t.someEqual(of.equal)].filter(Boolean)
  return (
    <span>
      {missing > 0 && <strong class="keys-missing">{t.someMissing(missing)}</strong>}
      <span class="muted">{(missing ? ['', ...others] : others).join(' · ')}</span>
    </span>
  )
}

/** The differences of a configuration by key. The diff of the files shows passwords, so it opens only on request. */
export function Difference({ of, names }: { of: ComparedConfig; names: Names }) {
  const { group, dataId, here, there } = of
  const [wholeFile, setWholeFile] = useState(false)
  const sameContent = here?.md5 === there?.md5
  // The table masks each password until its click.
  const compared = useLoad(sameContent ? '' : JSON.stringify([here, there]), (signal) =>
    call(
      'GET configs/compare/keys',
      { namespace: names[0], with: names[1], group, dataId, showSecrets: true },
      undefined,
      signal,
    ),
  )
  if (sameContent) return <FileDiff of={of} names={names} /> // it has only attributes
  return (
    <>
      {wholeFile ? (
        <FileDiff of={of} names={names} />
      ) : (
        <>
          {here && there && <Attributes here={here} there={there} />}
          <Await query={compared}>{(result) => <Keys of={result} names={names} />}</Await>
        </>
      )}
      <div class="row">
        <Button small onClick={() => setWholeFile(!wholeFile)}>
          {wholeFile ? t.hideDiff : t.showDiff}
        </Button>
        {!wholeFile && <span class="muted">{t.unmasked}</span>}
      </div>
    </>
  )
}

function Attributes({ here, there }: { here: Version; there: Version }) {
  const fields = differing(here, there)
  if (!fields.length) return null
  return <Facts of={fields.map((f) => [words[f], <Text key={f}>{`${here[f] || '–'} → ${there[f] || '–'}`}</Text>])} />
}

function Keys({ of, names }: { of: KeyComparison; names: Names }) {
  const [revealed, setRevealed] = useState<string[]>([])
  const reason = reasons.find((r) => r === of.skipped)
  if (reason) return <Notice tone="idle" title={t[reason](of.skippedIn ?? '')} />
  const value = (row: ComparedKey, side: 'here' | 'there') => {
    if (row.state === (side === 'here' ? 'onlyThere' : 'onlyHere')) return <Status tone="warn">{t.missing}</Status>
    if (!row[side]) return <span class="muted">{t.empty}</span>
    if (!row.secret) return <code>{row[side]}</code>
    const shown = revealed.includes(row.key)
    return (
      <button
        type="button"
        class="masked"
        aria-label={shown ? undefined : t.reveal(row.key)}
        title={shown ? undefined : t.reveal(row.key)}
        onClick={() => setRevealed(shown ? revealed.filter((key) => key !== row.key) : [...revealed, row.key])}
      >
        <code>{shown ? row[side] : '••••••••'}</code>
      </button>
    )
  }
  const rows = (of.items ?? []).map((row, n) => ({ ...row, id: String(n) })) // shortened keys can be equal
  return (
    <>
      <Counts of={of.counts} withEqual />
      {of.truncated && <Notice tone="idle" title={t.truncated} />}
      {rows.length > 0 && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls
        <div class="compared-keys" tabIndex={0}>
          <Table
            label={t.keys}
            rows={rows}
            rowKey={(row) => row.id}
            empty={null}
            columns={[
              {
                title: t.key,
                cell: (row) => (
                  <Text mono whole>
                    {row.key}
                  </Text>
                ),
              },
              { title: names[0], phone: 'label', cell: (row) => value(row, 'here') },
              { title: names[1], phone: 'label', cell: (row) => value(row, 'there') },
            ]}
          />
        </div>
      )}
    </>
  )
}

/** The diff of the two versions that the server has compared. */
function FileDiff({ of: { here, there }, names }: { of: ComparedConfig; names: Names }) {
  const read = async (c: ConfigState | null | undefined, signal: AbortSignal): Promise<Version> =>
    c ? call('GET config', { namespace: c.namespace, group: c.group, dataId: c.dataId, number: c.number }, undefined, signal) : {}
  const both = useLoad(JSON.stringify([here, there]), (signal) => Promise.all([read(here, signal), read(there, signal)]))
  return <Await query={both}>{([before, after]) => <Changes before={before} after={after} names={names} />}</Await>
}
