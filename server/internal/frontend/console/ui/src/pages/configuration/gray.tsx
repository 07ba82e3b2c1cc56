import { useEffect, useState } from 'preact/hooks'
import { RowMenu } from '../../kit/actions'
import { Button } from '../../kit/button'
import { Status, Text, Time } from '../../kit/display'
import { Checkbox } from '../../kit/form'
import { Card } from '../../kit/layout'
import { Said } from '../../kit/message'
import { Await, Empty, Notice } from '../../kit/notice'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { rethrowAfter, useLoad, useQuery } from '../../lib/query'
import { hrefWith, setParams, usePlace } from '../../lib/router'
import type { ConfigRelease } from '../../lib/types.gen'
import { Content } from './content'
import { draftedReleases } from './draft'
import { Comparison } from './history'
import { listenerText, polling } from './listeners'
import { changesOf, ifAbsent, type Subject, type Version, words } from './model'
import { NoteField } from './note'
import { Overtaken } from './overtaken'
import { type Options, Replace } from './replace'
import { ruleKinds, ruleText, typedOf } from './rule'
import { LastStep, reachOf } from './step'

const t = messages({
  clients: ['Clients', '客户端'],
  reach: ['Reach', '覆盖情况'],
  none: ['No gray release', '没有灰度发布'],
  create: ['A gray release gives a change to some clients first.', '灰度发布可先将变更发给部分客户端。'],
  edit: ['Edit the content', '编辑内容'],
  change: ['Change the clients…', '调整灰度范围…'],
  widen: ['Widen…', '扩大范围…'],
  compare: ['Compare with the main content', '与正式内容对比'],
  editing: [(name: string) => `You are editing the gray release ${name}`, (name) => `正在编辑灰度 ${name}`],
  ended: [(name: string) => `The gray release ${name} has ended`, (name) => `灰度 ${name} 已结束`],
  drafted: [(name: string) => `You have a draft of the gray release ${name}`, (name) => `你有灰度 ${name} 的草稿`],
  open: ['Open the draft', '打开草稿'],
  back: ['All gray releases', '全部灰度'],
  promoteTitle: [
    (id: string, ns: string, name: string) => `Promote the gray release ${name} of ${id} in ${ns}`,
    (id, ns, name) => `将 ${ns} 中 ${id} 的灰度 ${name} 全量发布`,
  ],
  stopTitle: [
    (id: string, ns: string, name: string) => `Stop the gray release ${name} of ${id} in ${ns}`,
    (id, ns, name) => `停止 ${ns} 中 ${id} 的灰度 ${name}`,
  ],
  promote: ['Promote', '全量发布'],
  promotes: ['It becomes the main content, and the gray release ends.', '该内容将成为正式内容，灰度随之结束。'],
  harmed: [(name: string) => `The gray release ${name} has harmed a recipient`, (name) => `灰度 ${name} 已影响到一个接收方`],
  anyway: ['It was not the cause', '并非由该灰度引起'],
  stop: ['Stop', '停止灰度'],
  stops: [
    'Its clients get the main content again, unless another gray release selects them.',
    '其客户端将恢复使用正式内容（命中其他灰度的除外）。',
  ],
})

export function Gray(subject: Subject) {
  const release = usePlace().params.get('release')
  if (release && subject.writable) return <Release key={release} {...subject} release={release} />
  return (
    <>
      {subject.writable &&
        draftedReleases(subject.name).map((drafted) => (
          <Notice
            key={drafted}
            tone="info"
            title={<Text>{t.drafted(drafted)}</Text>}
            actions={
              <a class="button" href={hrefWith({ release: drafted })}>
                {t.open}
              </a>
            }
          />
        ))}
      <Releases {...subject} />
    </>
  )
}

/** The editor for a running gray release. With the parameter rule it starts at the review, which has the rule, or with rule=percent a share. */
function Release({ release, ...subject }: Subject & { release: string }) {
  const { name, live } = subject
  const query = useLoad<Version>(
    release,
    (signal) => call('GET config/release', { ...name, release }, undefined, signal).catch(ifAbsent({})),
    changesOf(name),
  )
  const changed = () => {
    query.reload()
    subject.changed()
  }
  return (
    <Await query={query}>
      {(version) => (
        <>
          <Notice
            tone={version.number ? 'info' : 'warn'}
            title={<Text>{version.number ? t.editing(release) : t.ended(release)}</Text>}
            actions={
              <a class="button" href={hrefWith({ release: undefined, rule: undefined })}>
                {t.back}
              </a>
            }
          />
          <Content {...subject} live={{ ...version, releases: live.releases }} release={release} changed={changed} />
        </>
      )}
    </Await>
  )
}

function Releases(subject: Subject) {
  const { name, live, writable, changed } = subject
  const list = useQuery('GET configs/releases', name, { ...changesOf(name), every: polling(2000) })
  const [asked, setAsked] = useState<{ promote?: ConfigRelease; stop?: ConfigRelease }>({})
  const [note, setNote] = useState('')
  const [force, setForce] = useState(false)
  // A link to a stop has the version of the release.
  const linked = Number(usePlace().params.get('stop') ?? -1)
  const ofLink = list.data?.items?.find((r) => r.number === linked)
  useEffect(() => {
    if (ofLink) setAsked({ stop: ofLink })
  }, [ofLink?.number])
  const { promote, stop } = asked
  const close = () => {
    setAsked({})
    setParams({ stop: undefined })
    setNote('')
    setForce(false)
    list.reload()
    changed()
  }
  // A dialog acts only on the version that it shows. The server refuses any other.
  const seen = promote ?? stop
  const present = list.data?.items?.find((r) => r.release === seen?.release)
  const follow = () => {
    setAsked(promote ? { promote: present } : { stop: present })
    setForce(false)
  }
  const overtaken = seen && present?.number !== seen.number && (
    <Overtaken name={name} seen={seen} present={present} onFollow={follow} />
  )
  const release = { ...name, release: seen?.release, ifRelease: seen?.number }
  const promoteShown = (options: Options) => {
    const answer = call('POST config/release/promote', { ...release, ...options, force: force || options.dryRun })
    return options.dryRun ? answer : answer.catch(rethrowAfter(list.reload))
  }
  const harmful = list.data?.items?.filter((r) => r.harm) ?? []
  const harm = harmful.find((r) => r.release === promote?.release)
  return (
    <Card flush>
      {linked > 0 && list.data && !ofLink && !stop && <Notice tone="warn" title={words.superseded} />}
      {harmful.map((r) => (
        <Notice key={r.release} tone="warn" title={t.harmed(r.release ?? '')}>
          <Said text={r.harm} message={r.harmMessage} />
        </Notice>
      ))}
      <Await query={list}>
        {(page) => (
          <Table
            label={words.gray}
            rows={page.items}
            rowKey={(r) => r.release ?? ''}
            empty={
              <Empty title={t.none}>
                {writable && (
                  <>
                    <p>{t.create}</p>
                    <a class="button" href={hrefWith({ tab: undefined, gray: true })}>
                      {t.edit}
                    </a>
                  </>
                )}
              </Empty>
            }
            columns={[
              {
                title: t.clients,
                cell: ({ rule }) =>
                  ruleKinds.map(
                    (kind) =>
                      rule?.[kind] && (
                        <span key={kind}>
                          <span class="muted">{ruleText[kind]}</span>{' '}
                          <Text mono>{kind === 'addresses' ? typedOf(rule).value : rule[kind]}</Text>
                        </span>
                      ),
                  ),
              },
              {
                title: t.reach,
                kind: 'fit',
                watch: (r) => `${r.current}/${r.listeners}`,
                cell: (r) => (
                  <Status tone={!r.listeners ? 'idle' : r.current < r.listeners ? 'warn' : 'good'}>
                    {r.listeners ? listenerText.have(r.current, r.listeners) : listenerText.none}
                  </Status>
                ),
              },
              { title: words.version, kind: 'number', phone: 'hide', cell: (r) => r.number },
              !!page.items?.some((r) => r.note) && { title: words.note, cell: (r) => r.note && <Text whole>{r.note}</Text> },
              { title: common.time, kind: 'fit', cell: (r) => <Time at={r.modifiedMs} /> },
              {
                title: common.actions,
                kind: 'actions',
                cell: (r) => (
                  <div class="row">
                    {writable && r.rule?.addresses && !r.rollout && (
                      <a class="button small" data-writes href={hrefWith({ release: r.release, rule: 'percent' })}>
                        {t.widen}
                      </a>
                    )}
                    {writable &&
                      (['promote', 'stop'] as const).map((verb) => (
                        <Button key={verb} small writes onClick={() => setAsked({ [verb]: r })}>
                          {`${t[verb]}…`}
                        </Button>
                      ))}
                    <RowMenu of={r.release ?? ''}>
                      {writable && (
                        <>
                          <a href={hrefWith({ release: r.release })}>{t.edit}</a>
                          <a href={hrefWith({ release: r.release, rule: true })}>{t.change}</a>
                        </>
                      )}
                      <Button onClick={() => setParams({ a: live.number, b: r.number })}>{t.compare}</Button>
                    </RowMenu>
                  </div>
                ),
              },
            ]}
          />
        )}
      </Await>
      <Comparison name={name} versions={[live, ...(list.data?.items ?? [])]} />
      {promote && (
        <Replace
          key={promote.number}
          of={subject}
          number={promote.number ?? 0}
          title={(id, ns) => t.promoteTitle(id, ns, promote.release ?? '')}
          action={t.promote}
          write={promoteShown}
          blocked={!!overtaken || (!!harm && !force)}
          warning={
            overtaken ||
            (harm && (
              <Notice
                tone="bad"
                title={t.harmed(harm.release ?? '')}
                actions={
                  <Checkbox value={force} onChange={setForce}>
                    {t.anyway}
                  </Checkbox>
                }
              >
                <Said text={harm.harm} message={harm.harmMessage} />
              </Notice>
            ))
          }
          onClose={close}
        >
          {t.promotes}
        </Replace>
      )}
      {stop && writable && (
        <LastStep
          key={stop.number}
          disabled={!!overtaken}
          name={name}
          reach={reachOf(stop.listeners, list.data?.missing)}
          danger
          title={(id, ns) => t.stopTitle(id, ns, stop.release ?? '')}
          action={t.stop}
          onClose={close}
          onSubmit={() => call('DELETE config/release', { ...release, note }).catch(rethrowAfter(list.reload))}
        >
          {overtaken || <p>{t.stops}</p>}
          <NoteField value={note} onChange={setNote} />
        </LastStep>
      )}
    </Card>
  )
}
