import { type ComponentChildren, createContext } from 'preact'
import { useContext, useLayoutEffect, useState } from 'preact/hooks'
import type { Failure } from '../lib/api'
import type { Loaded } from '../lib/query'
import { Button } from './button'
import { Status, type Tone } from './display'
import { FailureText } from './message'
import { common, headlineOf } from './text'

interface NoticeProps {
  tone: Tone
  title: ComponentChildren
  children?: ComponentChildren
  actions?: ComponentChildren
}

/** A message within the page. Screen readers announce one with the tone bad. */
export function Notice({ tone, title, children, actions }: NoticeProps) {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : undefined}>
      <div>
        <Status tone={tone}>{title}</Status>
        {children && <div class="detail">{children}</div>}
      </div>
      {actions && <div class="row">{actions}</div>}
    </div>
  )
}

/** The kind of a failure, with its cause and the next step. */
export function FailureNotice({ of, retry }: { of: Failure | undefined; retry?: () => void }) {
  if (!of) return null
  const { code } = of.body
  const mayPass = !['invalid', 'forbidden', 'not-found'].includes(code)
  return (
    <Notice tone="bad" title={headlineOf(of.body)} actions={mayPass && retry && <Button onClick={retry}>{common.retry}</Button>}>
      <FailureText of={of} />
    </Notice>
  )
}

/** Reports the failure of a query that only adds warnings to a page, because their absence would look like health. */
export function SideFailure({ of: { failure, reload } }: { of: Loaded<unknown> }) {
  const expected = ['offline', 'forbidden', 'not-found'].includes(failure?.body.code ?? '')
  return expected ? null : <FailureNotice of={failure} retry={reload} />
}

// Reports missing nodes, until the returned function is called.
const ReportMissing = createContext<((nodes: string[]) => () => void) | undefined>(undefined)

/** Says once, above its children, which nodes their queries lack. Each page and dialog has one. */
export function MissingNodes({ children }: { children: ComponentChildren }) {
  const [lists, setLists] = useState<string[][]>([])
  const [report] = useState(() => (nodes: string[]) => {
    setLists((all) => [...all, nodes])
    return () => setLists((all) => all.filter((other) => other !== nodes))
  })
  return (
    <ReportMissing.Provider value={report}>
      {lists.length > 0 && <Notice tone="warn" title={common.missing([...new Set(lists.flat())].sort().join(', '))} />}
      {children}
    </ReportMissing.Provider>
  )
}

/** Shows the data of a query once it is there, and its failure. It reports the nodes that it lacks to MissingNodes. */
export function Await<T>({ query, children }: { query: Loaded<T>; children: (data: T) => ComponentChildren }) {
  const { data, failure, reload } = query
  const missing = (data as { missing?: string[] } | undefined)?.missing
  const report = useContext(ReportMissing)
  useLayoutEffect(() => (missing?.length ? report?.([...missing]) : undefined), [missing?.join()])
  return (
    <>
      {failure?.body.code !== 'offline' && <FailureNotice of={failure} retry={reload} />}
      <Answer.Provider value={data ?? {}}>
        {data !== undefined ? children(data) : !failure && <p class="loading">{common.loading}</p>}
      </Answer.Provider>
    </>
  )
}

/** What the answer of the nearest Await says about the permissions of the user. */
const Answer = createContext<{ partial?: boolean; clientsHidden?: boolean; total?: number }>({})

/** Takes the place of an empty list, and says why it is empty and what to do. It never calls a withheld list empty. */
export function Empty({ title, children }: { title: string; children?: ComponentChildren }) {
  const { partial, clientsHidden, total } = useContext(Answer)
  if (clientsHidden && total)
    return (
      <div class="empty">
        <p class="title">{common.hiddenClients(total)}</p>
        {common.whoIdentifies}
      </div>
    )
  return (
    <div class="empty">
      <p class="title">{partial ? common.nothingVisible : title}</p>
      {children}
    </div>
  )
}
