import type { Obstacle } from '../lib/types.gen'
import { Said } from './message'

/** Lists why the server does not call something safe to stop. */
export function Obstacles({ of }: { of?: Obstacle[] | null }) {
  return (
    <>
      {of?.map((o) => (
        <p key={o.code}>
          <Said text={o.text} message={o.textMessage} />
        </p>
      ))}
    </>
  )
}
