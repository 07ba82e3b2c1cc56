import { Status } from '../../kit/display'
import { Field, Input, Select } from '../../kit/form'
import { Await, Notice } from '../../kit/notice'
import { number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { type Loaded, useQuery } from '../../lib/query'
import type { ConfigRule, ConfigRuleMatch } from '../../lib/types.gen'
import { usePaused } from './keys'
import { polling } from './listeners'
import type { Name } from './model'

const t = messages({
  by: ['Select clients by', '灰度方式'],
  selected: [
    (n: number, of: number) => `Selects ${number(n)} of ${plural(of, 'listener')}`,
    (n, of) => `命中 ${number(of)} 个监听者中的 ${number(n)} 个`,
  ],
  nobody: ['No listener would get this gray release', '没有监听者会收到此灰度'],
  check: [
    'Check the rule against the Listeners tab. Clients that match it later will get the content.',
    '请对照“监听者”页检查规则。之后命中规则的客户端仍会收到该内容。',
  ],
  overridden: [
    (n: number) => `Matching listeners that stay in a gray release with precedence: ${number(n)}`,
    (n) => `另有 ${number(n)} 个命中的监听者仍使用优先级更高的灰度`,
  ],
})

export const ruleText = messages({
  addresses: ['Addresses', '地址'],
  tag: ['Tag', 'Tag'],
  labels: ['Labels', '客户端标签'],
})

const examples = { addresses: '10.0.0.7, 10.0.1.0/24', tag: 'blue', labels: 'zone=a, tier=web' }
export const ruleKinds = ['addresses', 'tag', 'labels'] as const

/** A rule as the user types it. */
export type Typed = { kind: keyof ConfigRule; value: string }

export function typedOf(rule: ConfigRule = {}): Typed {
  const kind = ruleKinds.find((k) => rule[k]) ?? 'addresses'
  return { kind, value: rule[kind]?.replaceAll(',', ', ') ?? '' }
}

const partsOf = (value = '') => value.split(',').flatMap((part) => part.trim() || [])

export const ruleOf = ({ kind, value }: Typed): ConfigRule => ({ [kind]: partsOf(value).join() })

/** Reports whether a release with a typed rule has the name of one with another rule, and so replaces it. */
export const replaces = ({ kind, value }: Typed, rule: ConfigRule = {}) =>
  !!rule[kind] && (kind === 'addresses' || partsOf(rule[kind]).sort().join() === partsOf(value).sort().join())

/** Counts the listeners that a rule selects, once the user has paused. edited is a release that then ends. */
export function useMatch(name: Name, typed: Typed | undefined, edited?: string): Loaded<ConfigRuleMatch> {
  const key = typed?.value.trim() ? JSON.stringify(ruleOf(typed)) : ''
  const query = usePaused(key) && !!key && typed && { ...name, ...ruleOf(typed), replaces: edited }
  return useQuery('GET config/release/match', query, { every: polling(3000) })
}

interface Props {
  value: Typed
  onChange: (value: Typed) => void
  match: Loaded<ConfigRuleMatch>
}

export function RuleFields({ value: { kind, value }, onChange, match }: Props) {
  return (
    <>
      <div class="columns">
        <Field label={t.by}>
          <Select value={kind} onChange={(kind) => onChange({ kind, value })} options={ruleKinds.map((k) => [k, ruleText[k]])} />
        </Field>
        <Field label={ruleText[kind]}>
          <Input mono required value={value} onChange={(value) => onChange({ kind, value })} placeholder={examples[kind]} />
        </Field>
      </div>
      <div class="stack rule-match" role="status">
        {(match.data || match.failure) && (
          <Await query={match}>
            {({ listeners, selected, overridden, missing }) => (
              <>
                {selected || missing?.length ? (
                  <Status tone="info">{t.selected(selected, listeners)}</Status>
                ) : (
                  <Notice tone="warn" title={t.nobody}>
                    {t.check}
                  </Notice>
                )}
                {overridden > 0 && <Status tone="warn">{t.overridden(overridden)}</Status>}
              </>
            )}
          </Await>
        )}
      </div>
    </>
  )
}
