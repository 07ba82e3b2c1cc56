import { useState } from 'preact/hooks'
import { Button, Menu } from '../../kit/button'
import { Icon } from '../../kit/icon'
import { lazy } from '../../kit/lazy'
import { common } from '../../kit/text'
import { messages } from '../../lib/i18n'
import { configLink } from '../../lib/links'
import { setParams, usePlace } from '../../lib/router'
import { may } from '../../lib/session'
import { download } from '../configurations/export'
import { keyOf } from '../configurations/shared'
import { type Subject, words } from './model'

const CloneDialog = lazy(() => import('../configurations/clone').then((m) => m.CloneDialog))
const Snippets = lazy(() => import('./snippets').then((m) => m.Snippets))
const Remove = lazy(() => import('./remove').then((m) => m.Remove))

const t = messages({
  remove: ['Remove…', '删除…'],
  clone: ['Clone…', '克隆…'],
  export: ['Export', '导出'],
  compare: ['Compare with another namespace', '与其他命名空间对比'],
})

/** The menu of a configuration, and its dialogs. The parameter code opens the client code. */
export function Actions(subject: Subject) {
  const { name, live, writable } = subject
  const [open, setOpen] = useState<'clone' | 'remove'>()
  const { params } = usePlace()
  const close = () => setOpen(undefined)
  const selection = { namespace: name.namespace, configs: keyOf(name) }
  return (
    <>
      <Menu
        face={
          <>
            {common.actions} <Icon name="down" />
          </>
        }
      >
        {!!live.number && (
          <>
            {may('configuration write') && (
              <Button writes onClick={() => setOpen('clone')}>
                {t.clone}
              </Button>
            )}
            <Button onClick={() => download(selection)}>{t.export}</Button>
          </>
        )}
        <a href={configLink(name, { tab: 'compare' })}>{t.compare}</a>
        <Button onClick={() => setParams({ code: true })}>{`${words.clientCode}…`}</Button>
        {writable && !!(live.number || live.releases?.length) && (
          <Button kind="danger" writes onClick={() => setOpen('remove')}>
            {t.remove}
          </Button>
        )}
      </Menu>
      {open === 'clone' && <CloneDialog {...selection} onClose={close} />}
      {params.has('code') && <Snippets {...subject} onClose={() => setParams({ code: undefined })} />}
      {open === 'remove' && <Remove {...subject} onClose={close} />}
    </>
  )
}
