import { useEffect } from 'preact/hooks'
import { Badge } from '../../kit/display'
import { call } from '../../lib/api'
import { atom, useAtom } from '../../lib/atom'
import { number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { type Liveness, useLoad } from '../../lib/query'
import { href } from '../../lib/router'
import { may, useOutdated, visit } from '../../lib/session'
import type { Overview, Problem } from '../../lib/types.gen'
import { bySubject, toneOf } from './problems'

const t = messages({
  problems: [(n: number) => plural(n, 'problem'), (n) => `${number(n)} 个问题`],
})

const latest = atom<Problem[]>([])
visit.watch(() => latest.set([]))

/** The overview of a user who may not read the state of the cluster. */
async function readProblems(signal: AbortSignal): Promise<Partial<Overview>> {
  const all = (await call('GET problems', {}, undefined, signal)).items ?? []
  return { problems: all.filter((p) => p.severity !== 'notice'), notices: all.filter((p) => p.severity === 'notice') }
}

/** Reads the overview. The header shows the count of the latest one, so that it agrees with the page. */
export function useOverview(liveness: Liveness) {
  const whole = may('operator read')
  const read: typeof readProblems = whole ? (signal) => call('GET overview', {}, undefined, signal) : readProblems
  const overview = useLoad(whole ? 'overview' : 'problems', read, liveness)
  useEffect(() => {
    if (overview.data) latest.set(overview.data.problems ?? [])
  }, [overview.data])
  return overview
}

/** The number of problems in the header. It shows nothing without a problem, or while the page gets no updates. */
export function ProblemCount() {
  useOverview({ every: 10_000 })
  const problems = bySubject(useAtom(latest))
  if (useOutdated() || !problems[0]) return null
  const text = t.problems(problems.length)
  return (
    <a class="button quiet problem-count" href={href('overview')} aria-label={text}>
      <Badge tone={toneOf(problems[0])}>
        <span class="long">{text}</span>
        <span class="short">{number(problems.length)}</span>
      </Badge>
    </a>
  )
}
