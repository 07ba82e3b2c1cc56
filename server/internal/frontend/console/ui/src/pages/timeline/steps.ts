import type { TimelineBucket } from '../../lib/types.gen'

// Positions count buckets: 2.5 is the middle of the third one.

/** A stretch with one number of instances. */
interface Step {
  from: number
  to: number
  count: number
  before: number
}

/**
 * Returns the steps of the observed buckets up to the present, and the band of those whose number varied.
 * A bucket does not tell when its number changed. The step is at its end, or at the onset of a problem within it.
 * A loss in the present bucket or during a problem is at its start, so that the line claims no instances that are gone.
 */
export function outline(buckets: TimelineBucket[], present: number, onset: number) {
  const steps: Step[] = []
  const band: { from: number; to: number; low: number; high: number }[] = []
  // The first instances count from the start of their bucket, so that a loss within it is a step down.
  const born = buckets.findIndex((b) => !b.unobserved && b.high > 0)
  buckets.forEach(({ unobserved, low, high, last }, from) => {
    if (unobserved) return
    const previous = buckets[from - 1]
    const to = Math.max(from, Math.min(from + 1, present))
    const failsHere = from <= onset && onset <= to
    const before = previous && !previous.unobserved ? previous.last : undefined
    const first = from === born && !before ? high : (before ?? (failsHere ? high : last))
    const lost = last < first && (to === present || onset < from)
    const change = failsHere ? onset : lost ? from : to
    steps.push({ from, to: change, count: first, before: before ?? first }, { from: change, to, count: last, before: first })
    const explained = failsHere && high === first && low === last
    if (low < high && !explained) band.push({ from, to, low, high })
  })
  return { steps, band }
}

/** Returns where each run of unobserved buckets begins and ends. */
export function gaps(buckets: TimelineBucket[]): [from: number, to: number][] {
  return buckets.flatMap((b, n): [number, number][] => {
    if (!b.unobserved || buckets[n - 1]?.unobserved) return []
    const end = buckets.findIndex((other, k) => k > n && !other.unobserved)
    return [[n, end < 0 ? buckets.length : end]]
  })
}
