import { Badge, Text } from '../../kit/display'
import { actorText } from '../../kit/text'
import { duration, number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { configLink } from '../../lib/links'
import { may } from '../../lib/session'
import type { PrecedingChange, Problem, Reach } from '../../lib/types.gen'

const t = messages({
  title: ['Changed before:', '此前的变更：'],
  version: [(n: number) => `version ${n}`, (n) => `版本 ${n}`],
  removed: ['Removed', '已删除'],
  stopped: ['Stopped', '已停止'],
  promoted: [(n: number) => `Promoted as version ${n}`, (n) => `已全量发布为版本 ${n}`],
  gray: ['Gray release', '灰度发布'],
  replaced: ['No longer live', '已不再生效'],
  kept: [(n: number) => `Still in effect in version ${n}`, (n) => `其修改在版本 ${n} 中仍然生效`],
  by: [(who: string) => `by ${who}`, (who) => `由 ${who} 发布`],
  lead: [(time: string) => `${time} earlier`, (time) => `早于故障 ${time}`],
  share: [(n: string, all: string) => `${n} of ${all}`, (n, all) => `${n}/${all}`],
  sent: [
    (lost: string, rest: string) => `Sent to ${lost} lost${rest && ` and ${rest} remaining`} instances`,
    (lost, rest) => `已发送给 ${lost} 个丢失的实例${rest && `和 ${rest} 个剩余实例`}`,
  ],
  unknown: [(n: string) => `unknown for ${n}`, (n) => `${n} 个无法确定`],
  healthy: [(n: number) => `also to ${plural(n, 'healthy service')}`, (n) => `另有 ${number(n)} 个健康的服务收到`],
  diff: ['Diff', '查看差异'],
  back: ['Roll back…', '回滚…'],
  stop: ['Stop…', '停止灰度…'],
})

/** Returns the change whose undo the server advises. */
export const suspectOf = (problems: Problem[]) => problems.flatMap((p) => p.changedBefore?.items ?? []).find((c) => c.suspect)

const withoutAddress = (actor: string) => actor.replace(/@([\d.]+|[^@]*:[^@]*)$/, '')

/** The publications that preceded the problems of one service, each once. A suspect is shown alone. */
export function ChangedBefore({ of }: { of: Problem[] }) {
  const all = of.flatMap((p) => p.changedBefore?.items ?? [])
  const keyOf = (c: PrecedingChange) => configLink(c, { b: c.version })
  const suspect = suspectOf(of)
  const changes = suspect ? [suspect] : all.filter((c, n) => all.findIndex((other) => keyOf(other) === keyOf(c)) === n)
  if (!changes.length) return null
  return (
    <div class="changed">
      {changes.map((c) => (
        <Change key={keyOf(c)} of={c} />
      ))}
    </div>
  )
}

/** Returns the parameters of the review that undoes a change, and no later one unless that has kept it. */
function undoOf({ version, replaces, release, removed, live, promoted, keptBy }: PrecedingChange) {
  if (keptBy) return { tab: 'history', to: replaces, over: keptBy }
  if (promoted) return promoted.replaces ? { tab: 'history', to: promoted.replaces, over: promoted.version } : undefined
  if (!live || !replaces) return undefined
  return release ? { tab: 'gray', stop: version } : { tab: 'history', to: replaces, over: removed ? 0 : version }
}

function Change({ of: c }: { of: PrecedingChange }) {
  const share = ({ sent, instances }: Reach) => (instances ? t.share(number(sent), number(instances)) : '')
  const unknown = (c.lost.unknown ?? 0) + (c.remaining.unknown ?? 0)
  const reach = [
    t.sent(share(c.lost), share(c.remaining)),
    unknown && t.unknown(number(unknown)),
    c.healthyServices && t.healthy(c.healthyServices),
  ]
  const offered = c.suspect && may('configuration write', { ...c, name: c.dataId })
  const undo = offered ? undoOf(c) : undefined
  const stopped = c.removed && c.release // its clients went back to the main content
  const after = stopped ? 'live' : c.removed ? 0 : c.version
  const diff = configLink(c, { tab: 'history', a: c.replaces ?? 0, b: after })
  return (
    <div class="row">
      <div>
        <div class="row">
          <span class="muted">{t.title}</span>
          <strong>
            <a href={diff}>
              <Text>{c.dataId}</Text> {t.version(c.version)}
            </a>
          </strong>
          {c.removed && <Badge>{stopped ? t.stopped : t.removed}</Badge>}
          {c.release && <Badge tone="info">{t.gray}</Badge>}
          {c.author && <Text>{t.by(actorText(withoutAddress(c.author)))}</Text>}
          <span>· {t.lead(duration(Math.max(c.leadMs + 500, 1000)))}</span>
          {!c.live && !stopped && (
            <Badge>{c.promoted ? t.promoted(c.promoted.version) : c.keptBy ? t.kept(c.keptBy) : t.replaced}</Badge>
          )}
        </div>
        {!c.suspect && <div class="muted">{reach.filter(Boolean).join(' · ')}</div>}
      </div>
      {undo ? (
        <a class="button primary" href={configLink(c, undo)}>
          {undo.stop ? t.stop : t.back}
        </a>
      ) : (
        <a class="button" href={diff}>
          {t.diff}
        </a>
      )}
    </div>
  )
}
