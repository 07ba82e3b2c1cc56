import { atom, useAtom } from '../lib/atom'
import { messages } from '../lib/i18n'
import type { Namespace } from '../lib/types.gen'
import { classes } from './button'
import { common } from './text'

const t = messages({
  production: ['production', '生产环境'],
})

/** The namespaces that the user may read; undefined until they are known. The header keeps them up to date. */
export const namespaces = atom<(Namespace & { production?: boolean })[] | undefined>(undefined)

export const namespaceLabel = ({ id, name }: { id: string; name?: string }) => (name && name !== id ? `${name} (${id})` : id)

/** Returns how people know a namespace, such as "Production (prod)", and whether it is marked as production. */
export function useNamespace(id: string): { label: string; production: boolean } {
  const { name, production = false } = useAtom(namespaces)?.find((n) => n.id === id) ?? {}
  return { label: namespaceLabel({ id, name }), production }
}

export function NamespaceBadge({ id }: { id: string }) {
  const { label, production } = useNamespace(id)
  const kind = production ? `${common.namespace} · ${t.production}` : common.namespace
  return (
    <span class={classes('badge namespace', production && 'production')} title={`${kind}: ${label}`}>
      <span class="hidden">{kind}: </span>
      <bdi>{label}</bdi>
    </span>
  )
}
