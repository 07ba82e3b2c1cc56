import type { ComponentChildren } from 'preact'
import { Button } from '../../kit/button'
import { Notice } from '../../kit/notice'
import { atom, useAtom } from '../../lib/atom'
import { messages } from '../../lib/i18n'
import type { Name } from './model'

const t = messages({
  secret: ['This configuration is secret', '该配置是机密配置'],
  why: ['Its content is in no export, diff or search.', '其内容不会出现在导出、差异或搜索结果中。'],
  show: ['Show the content', '显示内容'],
})

/** The configurations that the user has asked to see since the console was loaded. */
const revealed = atom<string[]>([])

type Subject = Partial<Name> & { secret?: boolean }

const keyOf = (of: Subject) => JSON.stringify([of.namespace, of.group, of.dataId])

/** Shows its children, which have the contents of some configurations, once the user has asked for the secret ones. */
export function Concealed({ of, quiet, children }: { of: Subject[]; quiet?: boolean; children: ComponentChildren }) {
  const shown = useAtom(revealed)
  const hidden = of.filter((c) => c.secret && !shown.includes(keyOf(c))).map(keyOf)
  if (!hidden.length) return <>{children}</>
  if (quiet) return null
  return (
    <Notice tone="idle" title={t.secret} actions={<Button onClick={() => revealed.set([...shown, ...hidden])}>{t.show}</Button>}>
      {t.why}
    </Notice>
  )
}
