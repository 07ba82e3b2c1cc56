import { useState } from 'preact/hooks'
import { FormDialog } from '../../kit/dialog'
import { Text } from '../../kit/display'
import { Checkbox, Chips, Field, Input, Select } from '../../kit/form'
import { Notice } from '../../kit/notice'
import { messages } from '../../lib/i18n'
import type { ConfigRule, SyntaxVerdict } from '../../lib/types.gen'
import { Changes } from './diff'
import { differing, type Version, words } from './model'
import { syntaxText } from './syntax'

const t = messages({
  title: ['Review changes', '查看变更'],
  publish: ['Publish', '发布'],
  start: ['Start gray release', '开始灰度'],
  audience: ['Publish to', '发布范围'],
  everybody: ['All clients', '全部客户端'],
  by: ['Select clients by', '灰度方式'],
  anyway: ['Publish anyway', '仍然发布'],
  onlyContent: [
    'A gray release has only the content. Changed attributes stay unpublished.',
    '灰度只包含内容，属性的修改不会发布。',
  ],
  replaces: [(name: string) => `This replaces the gray release ${name}`, (name) => `将替换现有灰度 ${name}`],
  shielded: ['Clients of a gray release keep its content.', '灰度中的客户端仍使用灰度内容。'],
})

export const ruleText = messages({
  addresses: ['Addresses', '地址'],
  tag: ['Tag', 'Tag'],
  labels: ['Labels', '客户端标签'],
})

const examples = { addresses: '10.0.0.7, 10.0.1.0/24', tag: 'blue', labels: 'zone=a, tier=web' }
export const ruleKinds = ['addresses', 'tag', 'labels'] as const

export function NoteField(props: { value: string; onChange: (note: string) => void }) {
  return (
    <Field label={words.note}>
      <Input {...props} maxLength={256} />
    </Field>
  )
}

/** With a rule it is a gray release, and ifNumber is that of the release which it replaces. */
export type Publication = { force: boolean; gray?: { rule: ConfigRule; ifNumber: number } }

interface Props {
  before: Version
  after: Version
  releases: Version[]
  problem?: SyntaxVerdict
  note: string
  onNote: (note: string) => void
  onPublish: (publication: Publication) => Promise<unknown>
  onClose: () => void
}

/** The only way from the editor to a publication. The server refuses a syntax error that the user has not accepted. */
export function Review({ before, after, releases, problem, note, onNote, onPublish, onClose }: Props) {
  const [audience, setAudience] = useState<'all' | 'gray'>('all')
  const [kind, setKind] = useState<keyof ConfigRule>('addresses')
  const [value, setValue] = useState('')
  const [force, setForce] = useState(false)
  const gray = audience === 'gray'
  const parts = value.split(',').flatMap((part) => part.trim() || [])
  const sorted = (labels: string[] = []) => labels.toSorted().join()
  const replaced = releases.find(
    ({ rule }) => rule?.[kind] && (kind === 'addresses' || sorted(rule[kind].split(',')) === sorted(parts)),
  )
  const release = { rule: { [kind]: parts.join() }, ifNumber: replaced?.number ?? 0 }
  return (
    <FormDialog
      wide
      title={t.title}
      action={gray ? t.start : t.publish}
      disabled={!!problem && !force}
      onClose={onClose}
      onSubmit={() => onPublish({ force, gray: gray ? release : undefined })}
    >
      <Changes before={before} after={gray ? { ...before, content: after.content } : after} />
      {problem && (
        <Notice
          tone="bad"
          title={syntaxText.at(problem.line ?? 1)}
          actions={
            <Checkbox value={force} onChange={setForce}>
              {t.anyway}
            </Checkbox>
          }
        >
          <Text>{problem.message}</Text>
        </Notice>
      )}
      <NoteField value={note} onChange={onNote} />
      {!after.dataKey && (
        <Chips
          label={t.audience}
          value={audience}
          onChange={setAudience}
          options={[
            ['all', t.everybody],
            ['gray', words.gray],
          ]}
        />
      )}
      {gray && (
        <div class="columns">
          <Field label={t.by}>
            <Select value={kind} onChange={setKind} options={ruleKinds.map((k) => [k, ruleText[k]])} />
          </Field>
          <Field label={ruleText[kind]}>
            <Input mono required value={value} onChange={setValue} placeholder={examples[kind]} />
          </Field>
        </div>
      )}
      {gray && replaced && <Notice tone="warn" title={t.replaces(replaced.release ?? '')} />}
      {gray && before.number && differing(before, after).some((f) => f !== 'content') && <p class="muted">{t.onlyContent}</p>}
      {!gray && releases.length > 0 && <p class="muted">{t.shielded}</p>}
    </FormDialog>
  )
}
