import { number } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import type { ServiceProblem } from '../../lib/types.gen'
import { titles } from '../overview/words'

const t = messages({
  lost: [(n: string) => `${n} lost`, (n) => `丢失 ${n} 个`],
  restarting: [(n: string) => `${n} restarting`, (n) => `${n} 个反复重启`],
})

/** Reports whether a problem is about instances that have ended, which the present numbers do not show. */
export const isLoss = (p: { code: string }) => p.code === 'instances-lost' || p.code === 'instances-restarting'

export const isIncident = (p: { code: string }) => p.code === 'no-instances' || isLoss(p)

/** Returns the tone of the worst problem of a service. Notices have none. */
export function alarmOf(problems: ServiceProblem[] | null | undefined) {
  const warnings = (problems ?? []).filter((p) => p.severity !== 'notice')
  return warnings.some((p) => p.code === 'no-instances') ? 'bad' : warnings.length ? 'warn' : undefined
}

/** Words a problem for a badge. */
export function troubleText({ code, count = 0 }: ServiceProblem): string {
  if (!isLoss({ code })) return translate(titles, code)
  return (code === 'instances-lost' ? t.lost : t.restarting)(number(count))
}
