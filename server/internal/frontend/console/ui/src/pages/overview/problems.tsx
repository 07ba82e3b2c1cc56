import { useState } from 'preact/hooks'
import { FormDialog } from '../../kit/dialog'
import { Text, Time, type Tone } from '../../kit/display'
import { Said } from '../../kit/message'
import { useNamespace } from '../../kit/namespace'
import { Notice } from '../../kit/notice'
import { call } from '../../lib/api'
import { clock, number } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import { configLink, serviceLink } from '../../lib/links'
import { defaultGroup, href, usePlace } from '../../lib/router'
import { may } from '../../lib/session'
import type { Message, Problem, ServiceName } from '../../lib/types.gen'
import { mayWrite } from '../service/data'
import { isIncident } from '../service/trouble'
import { ChangedBefore, suspectOf } from './changed'
import { advice, titles } from './words'

const t = messages({
  show: ['Show', '查看'],
  more: [(n: string) => `Show ${n} more`, (n) => `展开其余 ${n} 项`],
  muted: [(until: string) => `Muted until ${until}`, (until) => `已静默至 ${until}`],
  unmarked: [
    (ids: string) => `If ${ids} is not production, an administrator can mark it so. Its warnings then become notices.`,
    (ids) => `如果 ${ids} 不是生产环境，管理员可将其标记为非生产环境，其警告将降为提示。`,
  ],
  mark: ['Namespaces', '命名空间'],
  dismiss: ['Dismiss', '忽略'],
  dismisses: [
    'Do this only if the service is retired. Its callers still have no instance, but that is no longer reported.',
    '仅在服务已停用时执行。其调用方仍然没有可用实例，但不再报告此问题。',
  ],
  forgets: [
    'Do this if the instances were meant to end, or are repaired. Later losses and restarts are reported again.',
    '仅在这些实例本应停止或已经修复时执行。之后的丢失和重启仍会报告。',
  ],
})

const unfolded = 4 // problems of one kind

function placeOf({ code, namespace, group = '', service, dataId }: Problem): string {
  if (dataId) return configLink({ namespace: namespace ?? '', group, dataId })
  if (service) {
    const tab = code === 'check-misconfigured' && 'settings'
    return serviceLink({ namespace: namespace ?? '', group, service }, { tab })
  }
  if (isIncident({ code }) || code.startsWith('link-')) return href('services', { sort: 'failing' })
  if (code === 'proposal-incomplete') return href('proposals', { ns: namespace, show: 'open' })
  if (code === 'history-quota') return href('configurations')
  if (code.endsWith('switch')) return href('settings', { tab: 'switches' })
  if (['limit', 'dns-namespace', 'approvers-missing'].includes(code)) return href('settings', { tab: 'namespaces' })
  return /^(protected|unhealthy|check|old|dns|registration)/.test(code) ? href('services', { sort: 'unhealthy' }) : href('nodes')
}

export const isAboutNodes = (p: Problem) => placeOf(p) === href('nodes')

/** An outage is only a warning for the cluster, but the worst state of a service. */
export function toneOf({ code, severity }: Problem): Tone {
  if (severity === 'notice') return 'info'
  return severity === 'warning' && code !== 'no-instances' ? 'warn' : 'bad'
}

/** The worst problem of a service, with its others. */
type Joined = Problem & { others: Problem[] }

/** Joins the problems of each service, so that it is listed and counted once. */
export function bySubject(problems: Problem[]): Joined[] {
  const joined: Joined[] = []
  for (const p of problems) {
    const worst = p.service && joined.find((o) => o.service === p.service && o.group === p.group && o.namespace === p.namespace)
    if (worst) worst.others.push(p)
    else joined.push({ ...p, others: [] })
  }
  return joined
}

const kindOf = (p: Problem) => `${p.code} ${p.severity === 'notice'}`

const suggestsMark = (p: Problem) => p.remedyMessage?.code === 'fix.mark-namespace'

const referenceOf = (p: Problem) => p.remedy?.match(/docs\/\S+/)?.[0]

/** One card for each kind of problem, in the order of the server. Only the first fix with a reference to the manual shows it. */
export function ProblemCards({ of }: { of: Problem[] }) {
  const problems = bySubject(of)
  const cited = (p: Problem) => {
    const first = problems.find((o) => referenceOf(o) === referenceOf(p))
    return first?.code !== p.code || first.remedy !== p.remedy
  }
  return (
    <>
      {[...new Set(problems.map(kindOf))].map((kind) => (
        <ProblemCard key={kind} of={problems.filter((p) => kindOf(p) === kind)} cited={cited} />
      ))}
    </>
  )
}

function ProblemCard({ of: all, cited }: { of: Joined[]; cited: (p: Problem) => boolean }) {
  const [open, setOpen] = useState(false)
  const shown = open || all.length <= unfolded + 1 ? all : all.slice(0, unfolded)
  const own = (p: Problem) => {
    const remedyMessage = suggestsMark(p) ? p.remedyMessage?.parts?.fix?.[0] : p.remedyMessage
    // ChangedBefore has buttons for the undo and the diff.
    if (remedyMessage?.code === 'fix.undo-change') return ''
    const code = (remedyMessage?.code === 'fix.read-change' ? remedyMessage.parts?.otherwise?.[0] : remedyMessage)?.code ?? ''
    const text = translate(advice, code)
    return text === code ? undefined : text
  }
  const fixes = new Map(shown.flatMap((p) => [p, ...p.others]).map((p) => [own(p) ?? p.remedy, p]))
  fixes.delete('')
  const unmarked = new Set(shown.flatMap((p) => (suggestsMark(p) && own(p) !== undefined ? (p.namespace ?? []) : [])))
  const [first] = all
  if (!first) return null
  return (
    <Notice tone={toneOf(first)} title={translate(titles, first.code)}>
      {shown.map((p) => (
        <Row key={[p.node, p.namespace, p.group, p.service, p.service ? '' : p.text].join()} of={p} />
      ))}
      {shown !== all && (
        <div>
          <button type="button" class="problem-link" onClick={() => setOpen(true)}>
            {t.more(number(all.length - shown.length))}
          </button>
        </div>
      )}
      {[...fixes].map(([text, p]) => (
        <div key={text} class="muted">
          {own(p) ?? <Said text={p.remedy} message={p.remedyMessage} cited={cited(p)} />}
        </div>
      ))}
      {unmarked.size > 0 && (
        <div class="muted">
          {t.unmarked([...unmarked].join(', '))} {may('admin') && <a href={href('settings', { tab: 'namespaces' })}>{t.mark}</a>}
        </div>
      )}
    </Notice>
  )
}

/** Separates the name of a service or configuration from the sentence about it. Other problems have no name. */
function split({ text, textMessage }: Problem): { name?: string; text: string; message?: Message } {
  const message = textMessage?.code === 'service.problem' && textMessage.parts?.problem?.[0]
  const name = textMessage?.params?.service ?? ''
  return message ? { name, text: text.slice(text.indexOf(': ', name.length) + 2), message } : { text, message: textMessage }
}

function Row({ of: problem }: { of: Joined }) {
  const { namespace = '', group = '', service, since } = problem
  const key = service ? { namespace, group, service } : undefined
  const place = usePlace()
  const { label } = useNamespace(namespace)
  const linked = place.page === 'overview' // the other pages list only their own problems
  const { name } = split(problem)
  const all = [problem, ...problem.others]
  const outage = all.some((p) => p.code === 'no-instances')
  const incident = all.some(isIncident) // its sentence has the time
  const dismissible = incident && !(linked && suspectOf(all))
  const remarks = [group !== defaultGroup && group, namespace !== place.namespace && label].filter(Boolean).join(' · ')
  return (
    <>
      <div class="problem">
        {name && linked && (
          <div class="subject">
            <a href={placeOf(problem)}>
              <Text whole>{service ?? problem.dataId ?? name}</Text>
            </a>{' '}
            <span class="count">
              <Text whole>{remarks}</Text>
            </span>
          </div>
        )}
        <div class="said">
          {all.map(split).map(({ text, message }) => (
            <div key={text}>
              <Said text={text} message={message} />
            </div>
          ))}
        </div>
        {problem.mutedUntil && <span class="muted">{t.muted(clock(problem.mutedUntil))}</span>}
        {since && !incident && (
          <span class="muted">
            <Time at={since} />
          </span>
        )}
        {key && dismissible && mayWrite(key) && <Dismiss of={key} outage={outage} />}
        {!name && linked && (
          <a class="problem-link" href={placeOf(problem)}>
            {t.show}
          </a>
        )}
      </div>
      <ChangedBefore of={all} />
    </>
  )
}

function Dismiss({ of: name, outage }: { of: ServiceName; outage: boolean }) {
  const [asking, setAsking] = useState(false)
  return (
    <>
      <button type="button" class="problem-link" data-writes onClick={() => setAsking(true)}>
        {t.dismiss}…
      </button>
      {asking && (
        <FormDialog
          title={`${t.dismiss}: ${name.service}`}
          namespace={name.namespace}
          action={t.dismiss}
          onSubmit={() => call('POST service/dismiss', name)}
          onClose={() => setAsking(false)}
        >
          <p>{outage ? t.dismisses : t.forgets}</p>
        </FormDialog>
      )}
    </>
  )
}
