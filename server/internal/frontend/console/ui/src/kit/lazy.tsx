import type { ComponentType } from 'preact'
import { useLoad } from '../lib/query'
import { Await } from './notice'

/**
 * Returns a component whose code is loaded when it is first shown:
 * lazy(() => import('./transfer').then((m) => m.Import)). Import nothing else from that file, except types.
 */
export function lazy<P extends object>(load: () => Promise<ComponentType<P>>): ComponentType<P> {
  let Loaded: ComponentType<P> | undefined
  return (props) => {
    const loading = useLoad(Loaded ? '' : 'code', async () => {
      Loaded = await load()
    })
    return Loaded ? <Loaded {...props} /> : <Await query={loading}>{() => null}</Await>
  }
}
