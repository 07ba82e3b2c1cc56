import { useState } from 'preact/hooks'
import { FormDialog } from '../kit/dialog'
import { toastFailure } from '../kit/toast'
import { logOut } from '../lib/session'
import { countDrafts } from '../pages/configuration/draft'
import { loginText as t } from './text'

/** Returns the question before drafts are discarded, and the handler of a button that logs out. */
export function useLogOut() {
  const [asking, setAsking] = useState(false)
  const question = asking && (
    <FormDialog danger title={t.logOut} action={t.discard} onSubmit={logOut} onClose={() => setAsking(false)}>
      <p>{t.drafts(countDrafts())}</p>
    </FormDialog>
  )
  return [question, () => (countDrafts() ? setAsking(true) : logOut().catch(toastFailure))] as const
}
