import { useEffect, useState } from 'preact/hooks'
import { Notice } from '../../kit/notice'
import { failureOf } from '../../lib/api'
import { conflictTitle, type Subject, type Version } from './model'

// After these failures, a write has certainly had no effect.
const refusals = ['conflict', 'not-found', 'invalid', 'forbidden', 'limit', 'approval-required']

/**
 * Keeps the version that a dialog shows and changes. After a failed write it moves on to the live one, and says so.
 * If that is the result of a write whose answer was lost, onDone is called instead.
 */
export function useBase({ live, changed }: Subject, isResult: (live: Version) => boolean, onDone: () => void) {
  const [first] = useState(live)
  const [base, setBase] = useState(live)
  const [failed, setFailed] = useState(false)
  const [unanswered, setUnanswered] = useState(false)
  useEffect(() => {
    if (!failed || live.number === base.number) return
    setFailed(false)
    if (unanswered && isResult(live)) onDone()
    else setBase(live)
  }, [failed, live.number])
  return {
    base,
    notice: base !== first && <Notice tone="warn" title={conflictTitle(first, base)} />,
    onFailure(error: unknown): never {
      if (!refusals.includes(failureOf(error).body.code)) setUnanswered(true)
      setFailed(true)
      changed()
      throw error
    },
  }
}
