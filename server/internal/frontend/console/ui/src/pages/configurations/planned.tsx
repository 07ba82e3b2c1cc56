import { Icon } from '../../kit/icon'
import { escapeOf, invisible } from '../../lib/escape'
import { number, plural } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import type { ConfigDiff, ImportedConfig } from '../../lib/types.gen'

const t = messages({
  content: ['Content', '内容'],
  version: [(n: number) => `Diff against version ${n}`, (n) => `与版本 ${n} 的差异`],
  releases: [(n: number) => `Stops ${plural(n, 'gray release')}`, (n) => `终止 ${n} 个灰度发布`],
  gray: [
    (n: number) => `${plural(n, 'listener stays', 'listeners stay')} on a gray release`,
    (n) => `${number(n)} 个监听者仍使用灰度内容`,
  ],
  noNewline: ['No newline at end of file', '文件末尾没有换行符'],
  secret: ['The content changes. It is secret, and so not shown.', '内容有变更。该配置是机密配置，因此不予显示。'],
  truncated: ['The diff is too large to be shown in full.', '差异过大，未完整显示。'],
})

// By their keys in .metadata.yml.
const attributes = messages({
  type: ['Type', '格式'],
  appName: ['Application', '所属应用'],
  desc: ['Description', '描述'],
  configTags: ['Tags', '标签'],
  encryptedDataKey: ['Encrypted data key', '加密的数据密钥'],
  use: ['Use', '用途'],
  effect: ['Effect', '影响'],
  schema: ['Schema', '约束'],
})

export const hasDiff = (of: ConfigDiff | undefined): of is ConfigDiff =>
  !!(of?.content || of?.attributes || of?.truncated || of?.secret)

/** Names the change of one row of a plan, and shows or hides its diff. */
export function PlannedSummary({ of, open, onToggle }: { of: Partial<ImportedConfig>; open: boolean; onToggle: () => void }) {
  return (
    <>
      {!!of.releases && <div>{t.releases(of.releases)}</div>}
      {!!of.grayListeners && <div>{t.gray(of.grayListeners)}</div>}
      {hasDiff(of.diff) && (
        <button type="button" class="planned-toggle" aria-expanded={open} onClick={onToggle}>
          <Icon name={open ? 'down' : 'right'} />
          {of.seen ? t.version(of.seen) : t.content}
        </button>
      )}
    </>
  )
}

/** Marks the characters that would hide a part of a text under review. */
export const escaped = (text: string) =>
  text.split(invisible).map((part, n) =>
    n % 2 ? (
      <mark class="escape" key={n}>
        {escapeOf(part)}
      </mark>
    ) : (
      part
    ),
  )

export function PlannedDiff({ of }: { of: ConfigDiff }) {
  const lines = (of.content ?? '').split('\n').slice(2, -1) // the first two name the files
  return (
    <div class="planned">
      {of.attributes?.map((a) => (
        <div key={a.name} class="text">
          {escaped(`${translate(attributes, a.name)}: ${a.from || '–'} → ${a.to || '–'}`)}
        </div>
      ))}
      {lines.length > 0 && (
        <pre>
          {lines.map((line, n) => {
            if (line[0] === '\\') return <span key={n}>{`\\ ${t.noNewline}`}</span>
            const Tag = line[0] === '+' ? 'ins' : line[0] === '-' ? 'del' : 'span'
            return <Tag key={n}>{escaped(line)}</Tag>
          })}
        </pre>
      )}
      {of.secret && <p class="muted">{t.secret}</p>}
      {of.truncated && <p class="muted">{t.truncated}</p>}
    </div>
  )
}
