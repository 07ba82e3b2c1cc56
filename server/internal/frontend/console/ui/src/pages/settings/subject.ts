import { configLink, proposalLink, serviceLink } from '../../lib/links'
import { href } from '../../lib/router'
import { may } from '../../lib/session'
import type { AuditLine } from '../../lib/types.gen'

/** Returns the link to the subject of an entry of the audit log, if it has a page that the user may read. */
export function subjectLink({ kind, action, namespace = '', group = '', service, name = '', ...line }: AuditLine) {
  const gone = action === 'deleted' || action === 'removed'
  if (kind === 'configuration') {
    const version = line.historyReplaced ? undefined : (line.after as { version?: number } | undefined)?.version
    return may('configuration read', { namespace, group, name })
      ? configLink({ namespace, group, dataId: name }, { tab: 'history', b: version })
      : undefined
  }
  if (service) {
    const view = /^(service|cluster)$/.test(kind) ? { tab: gone ? 'events' : 'settings' } : { address: name }
    return may('service read', { namespace, group, name: service }) ? serviceLink({ namespace, group, service }, view) : undefined
  }
  if (kind === 'proposal') return may('configuration read', { namespace }) ? proposalLink(name, namespace) : undefined
  if (kind === 'node') return href('nodes')
  if (kind === 'mute') return href('overview')
  if (kind === 'switch') return href('settings', { tab: 'switches' })
  if (kind === 'namespace' && !gone) return href('settings', { tab: 'namespaces' })
  return /^(user|role|token)$/.test(kind) && !gone && may('admin') ? href('settings', { tab: `${kind}s` }) : undefined
}
