import { useMemo, useRef } from 'preact/hooks'
import { Text } from '../../kit/display'
import { Search } from '../../kit/form'
import { Card } from '../../kit/layout'
import { NamespaceBadge } from '../../kit/namespace'
import { Await, Empty } from '../../kit/notice'
import { messages } from '../../lib/i18n'
import { serviceLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { href, hrefWith, setParams, usePlace } from '../../lib/router'
import type { Map as Graph, Problem, ServiceName, Vertex } from '../../lib/types.gen'
import { FoldBox, VertexBox } from './boxes'
import { type Box, choose, idOf, mostBoxes, type Picture, type View } from './choose'
import { Drawing } from './drawing'
import { arrange, type Layout, placed } from './layout'
import './map.css'

const t = messages({
  hidden: ['You may not see all applications that call these services.', '你无权查看调用这些服务的全部应用。'],
  title: ['Map', '服务地图'],
  about: ['Who subscribes to whom, with the instances in traffic.', '服务间的订阅关系，以及接收流量的实例数。'],
  truncated: ['The arrows with the fewest clients are left out.', '已省略客户端最少的连线。'],
  search: ['Find a service', '查找服务'],
  open: [(name: string) => `Open ${name}`, (name) => `打开 ${name}`],
  reset: ['Reset the view', '重置视图'],
  empty: ['No services in this namespace', '此命名空间中没有服务'],
  noMatch: ['No service matches', '没有匹配的服务'],
})

const noView = { focus: undefined, find: undefined, within: undefined }

interface Props {
  around?: ServiceName
  /** Those that the page shows. They are newer than those of the map, which must not contradict them. */
  problems: Problem[]
}

/** Who subscribes to whom in the present namespace, or around one service. It brings its own card. */
export function NamespaceMap({ around, problems }: Props) {
  const { namespace, params } = usePlace()
  const query = useQuery('GET map', { namespace }, { every: 5000 })
  const [focus = '', find = '', group = ''] = ['focus', 'find', 'within'].map((name) => params.get(name) ?? '')
  const asked = !!(focus || find.trim() || group)
  const home = around && idOf({ group: around.group, name: around.service })
  const view = asked ? { focus, find: find.trim(), group } : { focus: home }
  const pageOf = (v: Vertex, tab?: string) => serviceLink({ namespace, group: v.group ?? '', service: v.name }, { tab })
  const linkOf = ({ id, vertex }: Box) => {
    if (vertex.kind === 'service' && id === view.focus) return pageOf(vertex)
    return vertex.kind === 'service' && around ? pageOf(vertex, 'callers') : hrefWith({ ...noView, focus: id })
  }
  const own = problems.filter((p) => p.service && p.namespace === namespace)
  const focused = query.data?.vertices?.find((v) => v.kind === 'service' && idOf(v) === focus)
  return (
    <Card
      flush
      title={
        <>
          {t.title} <NamespaceBadge id={namespace} />{' '}
          <span class="map-about">
            {t.about} {query.data?.truncated && t.truncated} {query.data?.clientsHidden && t.hidden}
          </span>
        </>
      }
      actions={
        <>
          {focused && (
            <a class="button" href={pageOf(focused)}>
              <Text>{t.open(focused.name)}</Text>
            </a>
          )}
          {asked && (
            <a class="button" href={hrefWith(noView)}>
              {t.reset}
            </a>
          )}
          <Search label={t.search} value={find} onChange={(find) => setParams({ ...noView, find })} />
        </>
      }
    >
      <Await query={query}>
        {(graph) => <Boxes graph={graph} problems={own} view={view} linkOf={linkOf} alone={!!around && !asked} />}
      </Await>
    </Card>
  )
}

/** Keeps the layout until the view changes, an incident begins or ends, or a box has no spot, so that boxes stay where they are. */
function usePicture({ vertices, edges }: Graph, problems: Problem[], view: View): { picture: Picture; layout: Layout } {
  const key = JSON.stringify(view)
  const last = useRef<{ key: string; picture: Picture; layout: Layout } | undefined>(undefined)
  return useMemo(() => {
    const kept = last.current?.key === key ? last.current : undefined
    const picture = choose(
      withProblems(vertices ?? [], problems),
      edges ?? [],
      view,
      new Set(kept?.picture.boxes.map((b) => b.id)),
    )
    const fits = kept?.picture.incident === picture.incident && placed(picture).every((b) => kept.layout.spots.has(b.id))
    last.current = { key, picture, layout: fits ? kept.layout : arrange(picture) }
    return last.current
  }, [vertices, edges, key, JSON.stringify(problems)])
}

function withProblems(vertices: Vertex[], problems: Problem[]): Vertex[] {
  return vertices.map((v) => {
    const newer = problems.filter((p) => p.service === v.name && p.group === v.group)
    return newer.length ? { ...v, problems: newer } : v
  })
}

interface BoxesProps {
  graph: Graph
  problems: Problem[]
  view: View
  linkOf: (box: Box) => string
  /** Leaves out the groups of the other services, unless they may hold related ones that have no room. */
  alone: boolean
}

function Boxes({ graph, problems, view, linkOf, alone }: BoxesProps) {
  const { picture, layout } = usePicture(graph, problems, view)
  const { boxes, arrows } = picture
  const folds = alone && boxes.length + picture.folds.length < mostBoxes ? [] : picture.folds
  if (!boxes.length) return <Empty title={graph.vertices?.length ? t.noMatch : t.empty} />
  const show = (box: Box) => {
    const callees = boxes.filter((to) => arrows.some((a) => a.from === box.id && a.to === to.id))
    return <VertexBox of={box} link={linkOf(box)} callees={callees.map((b) => b.vertex.name)} />
  }
  // A group that does not fit into the map is shown as a list.
  const foldLink = (group: string) =>
    (graph.vertices ?? []).filter((v) => v.group === group).length < mostBoxes && group !== view.group
      ? hrefWith({ ...noView, within: group })
      : href('services', { group })
  const loose = boxes.filter((b) => !layout.spots.has(b.id))
  return (
    <div class="map">
      {loose.length < boxes.length && (
        <Drawing picture={picture} layout={layout}>
          {show}
        </Drawing>
      )}
      {loose.length + folds.length > 0 && (
        <ul class="map-shelf">
          {loose.map((box) => (
            <li key={box.id}>{show(box)}</li>
          ))}
          {folds.map((fold) => (
            <li key={fold.group ?? ''}>
              <FoldBox of={fold} link={fold.group && foldLink(fold.group)} />
            </li>
          ))}
        </ul>
      )}
    </div>
  )
}
