// Whoever may release a server or an agent writes its texts and URLs. They are only ever children of Text or Code.

import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Code, CopyButton, curl } from '../../kit/commands'
import { Badge, Facts, Status, Text, Time } from '../../kit/display'
import { Card, Page } from '../../kit/layout'
import { Await, Empty, Notice } from '../../kit/notice'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { number } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import { configLink, serviceLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { hrefWith, usePlace } from '../../lib/router'
import { may } from '../../lib/session'
import type { AIVersion } from '../../lib/types.gen'

export type Kind = 'server' | 'agent'

export const words = messages({
  title: ['MCP and agents', 'MCP 与智能体'],
  description: ['Description', '描述'],
  protocol: ['Protocol', '协议'],
  versions: ['Versions', '版本数'],
})

const t = messages({
  server: ['MCP server', 'MCP 服务器'],
  agent: ['Agent', '智能体'],
  version: ['Version', '版本'],
  versions: ['Versions', '版本'],
  latest: ['Latest', '最新'],
  released: ['Released', '发布时间'],
  tools: ['Tools', '工具'],
  skills: ['Skills', '技能'],
  noTools: ['This version lists no tools', '该版本未列出工具'],
  noSkills: ['This version lists no skills', '该版本未列出技能'],
  disabled: ['Disabled', '已禁用'],
  endpoints: ['Endpoints', '端点'],
  copyURL: ['Copy the URL', '复制 URL'],
  noEndpoints: ['No endpoint is in traffic', '没有正在接收流量的端点'],
  why: ['The page of the service says why.', '可在服务页面查看原因。'],
  hidden: ['You may not see the endpoints', '你无权查看这些端点'],
  client: ['Client configuration', '客户端配置'],
  remote: [
    'The client keeps this URL, so a drain does not move it to another endpoint.',
    '客户端会一直使用此 URL，摘流不会使其切换到其他端点。',
  ],
  local: ['The client runs this command on your machine. Read it first.', '客户端会在你的机器上运行此命令，请先阅读。'],
  noCommand: [
    'This version has no command, and no package that the console knows.',
    '该版本没有命令，也没有控制台能识别的软件包。',
  ],
  showSecrets: ['Show credentials', '显示凭据'],
  hideSecrets: ['Mask credentials', '遮盖凭据'],
  secret: ['A configuration of this version is secret', '该版本含有机密配置'],
  showContent: ['Show the content', '显示内容'],
  configs: ['Configurations and their history', '配置及其历史版本'],
})

const sources = messages({
  instance: ['In traffic', '接收流量中'],
  front: ['Front endpoint', '前置端点'],
  card: ['From the card', '来自 Agent Card'],
})

/** One version of an MCP server or an agent; without a version, the latest one. */
export function VersionPage({ kind, name, version }: { kind: Kind; name: string; version: string }) {
  const { namespace } = usePlace()
  const [showContent, setShowContent] = useState(false)
  const [showSecrets, setShowSecrets] = useState(false)
  const named = { namespace, name, version }
  const query = useQuery(`GET ai/${kind}`, { ...named, showContent, showSecrets }, { every: 3000, keep: true })
  const v = query.data
  return (
    <Page
      title={name}
      namespace={namespace}
      parent={[words.title, hrefWith({ name: undefined, version: undefined })]}
      commands={[curl(`ai/${kind}`, named)]}
      about={
        <>
          {t[kind]}
          {v && <VersionName of={v.version} latest={v.latest} />}
          {v?.protocol && <Text>{v.protocol}</Text>}
        </>
      }
      actions={
        (v?.masked || showSecrets) && (
          <Button onClick={() => setShowSecrets(!showSecrets)}>{showSecrets ? t.hideSecrets : t.showSecrets}</Button>
        )
      }
    >
      <Await query={query}>
        {(v) => (
          <>
            {v.concealed ? (
              <Notice
                tone="idle"
                title={t.secret}
                actions={<Button onClick={() => setShowContent(true)}>{t.showContent}</Button>}
              />
            ) : (
              <Content kind={kind} of={v} />
            )}
            <div class="columns">
              <Versions of={v} />
              <Configs of={v} />
            </div>
          </>
        )}
      </Await>
    </Page>
  )
}

const VersionName = ({ of, latest }: { of: string; latest: string }) => (
  <span>
    <Text mono>{of}</Text> {of === latest && <Badge tone="info">{t.latest}</Badge>}
  </span>
)

/** A name in a table. A long description beside it would otherwise take all of its width. */
export const Name = ({ children, mono }: { children?: string; mono?: boolean }) => (
  <span style={{ display: 'inline-block', width: 'max-content', maxWidth: 'clamp(12rem, 22vw, 20rem)' }}>
    <Text mono={mono}>{children}</Text>
  </span>
)

const Paragraph = ({ children }: { children?: string }) => (
  <p style={{ whiteSpace: 'pre-line' }}>
    <Text whole>{children?.trim()}</Text>
  </p>
)

function Content({ kind, of: v }: { kind: Kind; of: AIVersion }) {
  const local = kind === 'server' && v.protocol?.toLowerCase() === 'stdio'
  const [title, none] = kind === 'server' ? [t.tools, t.noTools] : [t.skills, t.noSkills]
  return (
    <>
      {v.description && <Paragraph>{v.description}</Paragraph>}
      {!local && <Endpoints of={v} />}
      {(v.client || local) && (
        <Card title={t.client}>
          <p class="muted">{v.client ? t[local ? 'local' : 'remote'] : t.noCommand}</p>
          {v.client && <Code>{v.client}</Code>}
        </Card>
      )}
      <Card flush title={<Counted title={title} of={v.tools} />}>
        <Table
          label={title}
          rows={v.tools?.map((tool, n) => ({ ...tool, key: String(n) }))} // names can be equal
          rowKey={(tool) => tool.key}
          empty={<Empty title={none} />}
          columns={[
            {
              title: common.name,
              cell: (tool) => (
                <>
                  <Name mono>{tool.name}</Name> {tool.disabled && <Badge>{t.disabled}</Badge>}
                </>
              ),
            },
            { title: words.description, cell: (tool) => <Paragraph>{tool.description}</Paragraph> },
          ]}
        />
      </Card>
    </>
  )
}

const Counted = ({ title, of }: { title: string; of?: unknown[] | null }) => (
  <>
    {title} {!!of?.length && <span class="count">{number(of.length)}</span>}
  </>
)

function Endpoints({ of: v }: { of: AIVersion }) {
  const services = v.services?.map((s) => (
    <span key={serviceLink(s)}>
      <span class="muted">{common.service} </span>
      <LinkIf link={may('service read', { ...s, name: s.service }) && serviceLink(s)}>{s.service}</LinkIf>
    </span>
  ))
  return (
    <Card flush title={<Counted title={t.endpoints} of={v.endpoints} />} actions={services}>
      <Table
        label={t.endpoints}
        rows={v.endpoints?.map((e, n) => ({ ...e, key: String(n) }))} // URLs can be equal
        rowKey={(e) => e.key}
        empty={v.endpointsHidden ? <Empty title={t.hidden} /> : <Empty title={t.noEndpoints}>{services && t.why}</Empty>}
        columns={[
          {
            title: 'URL',
            cell: (e) => (
              <Text mono whole>
                {e.url}
              </Text>
            ),
          },
          {
            title: common.state,
            kind: 'fit',
            cell: (e) => <Status tone={e.source === 'instance' ? 'good' : 'idle'}>{translate(sources, e.source)}</Status>,
          },
          { title: common.actions, kind: 'actions', cell: (e) => <CopyButton text={e.url} label={t.copyURL} /> },
        ]}
      />
    </Card>
  )
}

/** A name, which leads to its page if the user may open that. */
function LinkIf({ link, children }: { link: string | false; children: string }) {
  const text = <Text whole>{children}</Text>
  return link ? <a href={link}>{text}</a> : text
}

const Versions = ({ of: v }: { of: AIVersion }) => (
  <Card flush title={<Counted title={t.versions} of={v.versions} />}>
    <Table
      label={t.versions}
      rows={v.versions}
      rowKey={(r) => r.version}
      current={v.version}
      link={(r) => hrefWith({ version: r.version })}
      empty={null}
      columns={[
        { title: t.version, cell: (r) => <VersionName of={r.version} latest={v.latest} /> },
        { title: t.released, kind: 'fit', cell: (r) => <Time at={Date.parse(r.released ?? '') || 0} /> },
      ]}
    />
  </Card>
)

const Configs = ({ of: v }: { of: AIVersion }) => (
  <Card title={t.configs}>
    <Facts
      of={(v.configs ?? []).map((c) => [
        c.group,
        <LinkIf link={may('configuration read', { ...c, name: c.dataId }) && configLink(c, { tab: 'history' })}>
          {c.dataId}
        </LinkIf>,
      ])}
    />
  </Card>
)
