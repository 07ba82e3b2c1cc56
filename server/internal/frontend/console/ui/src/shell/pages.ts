import type { ComponentType } from 'preact'
import { lazy } from '../kit/lazy'
import { namespaces } from '../kit/namespace'
import { messages } from '../lib/i18n'
import { href, place } from '../lib/router'
import { may, type Resource } from '../lib/session'
import { EventsPage } from '../pages/events/events'
import { NodesPage } from '../pages/nodes/nodes'
import { OverviewPage } from '../pages/overview/overview'
import { ServicePage } from '../pages/service/service'
import { ServicesPage } from '../pages/services/services'

// Loaded on demand. The pages that help during a failure are not: the node may no longer serve their code.
const AIPage = lazy(() => import('../pages/ai/ai').then((m) => m.AIPage))
const ClientsPage = lazy(() => import('../pages/clients/clients').then((m) => m.ClientsPage))
const ComparisonPage = lazy(() => import('../pages/configurations/comparison').then((m) => m.ComparisonPage))
const ConfigurationPage = lazy(() => import('../pages/configuration/configuration').then((m) => m.ConfigurationPage))
const ConfigurationsPage = lazy(() => import('../pages/configurations/configurations').then((m) => m.ConfigurationsPage))
const ProposalPage = lazy(() => import('../pages/proposals/proposal').then((m) => m.ProposalPage))
const ProposalsPage = lazy(() => import('../pages/proposals/list').then((m) => m.ProposalsPage))
const SettingsPage = lazy(() => import('../pages/settings/settings').then((m) => m.SettingsPage))

/** The titles of the sections in English and Chinese. */
export const sectionNames = {
  overview: ['Overview', '概览'],
  services: ['Services', '服务'],
  configurations: ['Configurations', '配置'],
  ai: ['MCP and agents', 'MCP 与智能体'],
  clients: ['Clients', '客户端'],
  events: ['Events', '事件'],
  nodes: ['Nodes', '节点'],
  settings: ['Settings', '设置'],
} satisfies Record<string, [string, string]>

export const titles = messages<Record<keyof typeof sectionNames, string>>(sectionNames)

/** An entry of the navigation. */
export interface Section {
  name: keyof typeof titles
  /** The key after g. */
  key?: string
  /** Without a resource: in any namespace. */
  allowed: (where?: Resource) => boolean
  /** Reports whether the navigation has it. Without this, it has each one that is allowed. */
  used?: () => boolean
  /** By their names in the URL. The entry leads to the one with its own name. */
  pages: Record<string, ComponentType>
}

const HostPage = lazy(() => import('../pages/host/host').then((m) => m.HostPage))

const readsAny = (where?: Resource) => may('service read', where) || may('configuration read', where)

export const sections: Section[] = [
  {
    name: 'overview',
    key: 'o',
    allowed: (where) => may('operator read') || may('service read', where),
    pages: { overview: OverviewPage },
  },
  {
    name: 'services',
    key: 's',
    allowed: (where) => may('service read', where),
    pages: { services: ServicesPage, service: ServicePage, host: HostPage },
  },
  {
    name: 'configurations',
    key: 'c',
    allowed: (where) => may('configuration read', where),
    pages: {
      configuration: ConfigurationPage,
      configurations: ConfigurationsPage,
      comparison: ComparisonPage,
      proposal: ProposalPage,
      proposals: ProposalsPage,
      host: HostPage,
    },
  },
  {
    name: 'ai',
    allowed: readsAny,
    used: () => !!namespaces.get()?.some((n) => n.id === place.get().namespace && (n.mcpServers || n.agents)),
    pages: { ai: AIPage },
  },
  {
    name: 'clients',
    key: 'l',
    allowed: () => may('operator read'),
    pages: { clients: ClientsPage },
  },
  {
    name: 'events',
    key: 'e',
    allowed: readsAny,
    pages: { events: EventsPage },
  },
  {
    name: 'nodes',
    key: 'n',
    allowed: () => may('operator read'),
    pages: { nodes: NodesPage },
  },
  {
    name: 'settings',
    allowed: () => may('operator read'),
    pages: { settings: SettingsPage },
  },
]

/** Returns the entries of the navigation. */
export const offeredSections = () => sections.filter((s) => s.allowed() && (s.used?.() ?? true))

/** Returns the section of a page. Of several, it prefers one that the user may read. */
export function sectionOf(page: string) {
  const all = sections.filter((s) => Object.hasOwn(s.pages, page))
  return all.find((s) => s.allowed()) ?? all[0]
}

/** Returns the section in which a user starts, if possible one that they may read in a namespace. */
export const firstSection = (namespace: string) =>
  sections.find((s) => s.allowed({ namespace })) ?? sections.find((s) => s.allowed())

/** Returns the link to a section. If the user may not read it in the present namespace, its list chooses another. */
export const sectionLink = (s: Section) => (s.allowed({ namespace: place.get().namespace }) ? href(s.name) : `#/${s.name}`)
