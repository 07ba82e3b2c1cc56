import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Text, Time } from '../../kit/display'
import { lazy } from '../../kit/lazy'
import { Await, Notice } from '../../kit/notice'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { author, changesOf, type Subject } from './model'

const Replace = lazy(() => import('./replace').then((m) => m.Replace))

const t = messages({
  absent: ['This configuration does not exist', '该配置不存在'],
  removed: [(who: string) => `This configuration was removed by ${who}`, (who) => `该配置已被 ${who} 删除`],
  dropped: ['Content no longer kept', '内容已不再保留'],
  restore: ['Restore', '恢复'],
  title: [
    (id: string, ns: string, n: number) => `Restore version ${n} of ${id} in ${ns}`,
    (id, ns, n) => `恢复 ${ns} 中 ${id} 的版本 ${n}`,
  ],
  how: [
    'Clients get the last content again at once. Gray releases are not restored.',
    '客户端将立即重新获得删除前的内容，灰度发布不会恢复。',
  ],
})

/** Says whether a configuration without a content was removed, and offers to restore it. */
export function Absent(subject: Subject) {
  const { name, writable } = subject
  const query = useQuery('GET configs', { ...name, removed: true }, changesOf(name))
  const [restoring, setRestoring] = useState(false)
  const removal = query.data?.items?.find((c) => c.dataId === name.dataId && c.group === name.group)
  if (!removal) return <Await query={query}>{() => <Notice tone="idle" title={t.absent} />}</Await>
  const number = removal.restorable ?? 0
  return (
    <>
      <Notice
        tone="warn"
        title={<Text>{t.removed(author(removal))}</Text>}
        actions={
          writable &&
          number > 0 && (
            <Button writes onClick={() => setRestoring(true)}>
              {`${t.restore}…`}
            </Button>
          )
        }
      >
        <Time at={removal.modifiedMs} as="clock" />
        {removal.note && <Text>{` · ${removal.note}`}</Text>}
        {!number && ` · ${t.dropped}`}
      </Notice>
      {restoring && (
        <Replace
          of={subject}
          number={number}
          title={(id, ns) => t.title(id, ns, number)}
          action={t.restore}
          write={(options) => call('POST config/restore', name, { ...options, number })}
          onClose={() => setRestoring(false)}
        >
          {t.how}
        </Replace>
      )}
    </>
  )
}
