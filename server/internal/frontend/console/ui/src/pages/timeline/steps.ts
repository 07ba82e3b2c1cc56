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
 * A bucket does not tell when its number changed, so the line has its lowest number and claims no instance that was gone.
 * It falls at the start of the bucket, or at the onset of a problem within it, and rises at the end.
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
    const begins = from === born && !before && low === 0
    const lowest = begins ? last : low
    const first = begins ? high : (before ?? (failsHere ? high : low))
    const fall = failsHere ? onset : from
    steps.push({ from, to: fall, count: first, before: before ?? first }, { from: fall, to, count: lowest, before: first })
    if (last !== lowest) steps.push({ from: to, to, count: last, before: lowest })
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
