import type { ComponentType } from 'preact'
import { messages } from '../lib/i18n'
import { useLoad } from '../lib/query'
import { Button } from './button'
import { Notice } from './notice'
import { common } from './text'

const t = messages({
  failed: ['This part of the console could not be loaded', '控制台的这部分内容加载失败'],
  why: ['The node did not answer, or runs another version than this page.', '节点无应答，或其版本与本页面不一致。'],
  reload: ['Reload the page', '重新加载页面'],
})

const reveal = (element: HTMLElement | null) => element?.scrollIntoView({ block: 'nearest' })

/**
 * Returns a component whose code is loaded when it is first shown:
 * lazy(() => import('./transfer').then((m) => m.Import)). Import nothing else from that file, except types.
 */
export function lazy<P extends object>(load: () => Promise<ComponentType<P>>): ComponentType<P> {
  let Loaded: ComponentType<P> | undefined
  return (props) => {
    const { failure } = useLoad(Loaded ? '' : 'code', async () => {
      Loaded = await load()
    })
    if (Loaded) return <Loaded {...props} />
    if (!failure) return <p class="loading">{common.loading}</p>
    // Only a reload helps: a browser remembers a failed import, and an upgraded node no longer has the file.
    return (
      <div ref={reveal}>
        <Notice tone="bad" title={t.failed} actions={<Button onClick={() => location.reload()}>{t.reload}</Button>}>
          {t.why}
        </Notice>
      </div>
    )
  }
}
