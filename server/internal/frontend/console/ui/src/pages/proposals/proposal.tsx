import '../configurations/configurations.css'
import './proposal.css'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { cli, curl } from '../../kit/commands'
import { Facts, Text, Time } from '../../kit/display'
import { Card, Page } from '../../kit/layout'
import { NamespaceBadge } from '../../kit/namespace'
import { Await, Notice } from '../../kit/notice'
import { actorText, common } from '../../kit/text'
import { useAtom } from '../../lib/atom'
import { language, messages } from '../../lib/i18n'
import { listLink, proposalLink } from '../../lib/links'
import { useLoad, useQuery } from '../../lib/query'
import { href, redirect, usePlace } from '../../lib/router'
import { may } from '../../lib/session'
import type { Decision, Proposal } from '../../lib/types.gen'
import { words as configWords } from '../configuration/model'
import { useDiffsShown } from '../configuration/shown'
import { keyOf } from '../configurations/shared'
import { Change } from './change'
import { readChanges } from './changes'
import { decisions } from './count'
import { Decide } from './decide'
import { rejectionOf, State, words } from './state'

const t = messages({
  undo: ['Undo the whole change…', '撤销整批变更…'],
  outdated: ['This proposal can no longer be approved', '此申请已无法批准'],
  again: [
    'A configuration has a new version since it was proposed. Propose the change again.',
    '提交申请后配置已有新版本，请重新提交此变更。',
  ],
  changes: ['Changes', '变更数'],
})

const mostDeliveries = 3 // each one polls

export function ProposalPage() {
  const { namespace, params } = usePlace()
  const id = params.get('id') ?? ''
  const query = useQuery('GET proposal', { id, size: 1 }, { every: 5000 })
  useEffect(() => decisions.watch(query.reload), [])
  const p = query.data
  // The link of a webhook has no namespace, but the header must show the right one.
  const elsewhere = p && p.namespace !== namespace
  if (elsewhere) redirect(proposalLink(id, p.namespace))
  return (
    <Page
      title={words.proposal(id)}
      namespace={p?.namespace}
      parent={[words.proposals, listLink('proposals')]}
      commands={[cli(['proposal', 'get', [id]]), curl('proposal', { id })]}
      actions={
        p?.batch &&
        may('configuration write', { namespace }) && (
          <a class="button" data-writes href={href('configurations', { undo: p.batch })}>
            {t.undo}
          </a>
        )
      }
    >
      <Await query={query}>{(proposal) => !elsewhere && <Review key={id} of={proposal} />}</Await>
    </Page>
  )
}

function Review({ of: p }: { of: Proposal }) {
  const [justApproved, setJustApproved] = useState(false)
  // The diffs never change, so they are read and rendered again only with the state.
  const state = JSON.stringify([p.state, p.written, p.outdated])
  const changes = useLoad(state, (signal) => readChanges({ id: p.id, contents: true }, signal), { keep: true })
  const diffsShown = useDiffsShown(!!changes.data?.items.some((c) => c.diff?.content))
  const cards = useMemo(
    () =>
      changes.data?.items.map((c) => (
        <Change key={keyOf(c)} proposal={p} of={c} justApproved={justApproved && p.size <= mostDeliveries} />
      )),
    [changes.data, justApproved, useAtom(language)],
  )
  return (
    <>
      <Card>
        <Facts
          of={[
            [
              configWords.note,
              <Text key="note" whole>
                {p.note}
              </Text>,
            ],
            [common.state, <State key="state" of={p} />],
            [common.namespace, <NamespaceBadge key="namespace" id={p.namespace} />],
            p.size > 1 && [t.changes, p.size],
            [words.author, <Signed key="author" by={p.author} time={p.created} />],
            p.approved && [words.approved, <Signed key="approved" {...p.approved} />],
            p.rejected && [words[rejectionOf(p)], <Signed key="rejected" {...p.rejected} />],
          ]}
        />
      </Card>
      {p.outdated && !p.rejected && (
        <Notice tone="warn" title={t.outdated}>
          {t.again}
        </Notice>
      )}
      <Await query={changes}>{() => <div class="proposed stack">{cards}</div>}</Await>
      <Decide of={p} changes={diffsShown ? changes.data?.items : undefined} onApproved={() => setJustApproved(true)} />
    </>
  )
}

function Signed({ by, time, reason }: Decision) {
  return (
    <span>
      <Text whole>{actorText(by)}</Text> · <Time at={time} as="clock" /> {reason && <Text whole>{`· ${reason}`}</Text>}
    </span>
  )
}
