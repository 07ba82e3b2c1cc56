import { useState } from 'preact/hooks'
import { type Failure, failureOf } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import type { Imported } from '../../lib/types.gen'

export const planWords = messages({
  outdated: [
    'Nothing was written, because configurations have changed since the preview. This is the new preview.',
    '预览之后配置已发生变化，因此未写入任何内容。以下是新的预览。',
  ],
})

/** The parameters that make a request a dry run, or apply a plan. */
export type Step = { dryRun?: boolean; diff?: boolean; plan?: string; note?: string }

interface Report {
  result: Imported
  failure?: Failure
}

/** A refused or stopped change is an error that still has the outcome for each configuration. */
const reportOf = (answer: Promise<Imported>): Promise<Report> =>
  answer.then(
    (result) => ({ result }),
    (error) => {
      const failure = failureOf(error)
      const { result } = failure.body as { result?: Imported }
      if (!result) throw error
      return { result, failure }
    },
  )

/** Loads the plan for the request that a key identifies, and applies it. An outdated plan is replaced by a new one. */
export function usePlan(key: string, send: (step: Step, signal?: AbortSignal) => Promise<Imported>) {
  const [final, setFinal] = useState<Report>()
  const [refused, setRefused] = useState<{ key?: string; plan?: Imported; count: number }>({ count: 0 })
  const dryRun = (signal: AbortSignal) => reportOf(send({ dryRun: true, diff: true }, signal))
  const preview = useLoad(final || !key ? '' : `${refused.count} ${key}`, dryRun, { keep: true })
  const shown = preview.data?.result

  /** Returns nothing if the plan is outdated. */
  const apply = async (note?: string) => {
    const report = await reportOf(send({ plan: shown?.plan, note }))
    if (report.result.plan) return void setRefused({ key, plan: shown, count: refused.count + 1 })
    setFinal(report)
    return report
  }
  const ready = !!shown?.plan && !preview.stale && !preview.failure
  return { preview, final, outdated: refused.key === key && !preview.stale ? refused.plan : undefined, ready, apply }
}
