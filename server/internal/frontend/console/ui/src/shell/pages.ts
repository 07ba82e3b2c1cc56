import type { ComponentType } from 'preact'
import { messages } from '../lib/i18n'
import { may, type Resource } from '../lib/session'
import { ClientsPage } from '../pages/clients/clients'
import { ConfigurationPage } from '../pages/configuration/configuration'
import { ComparisonPage } from '../pages/configurations/comparison'
import { ConfigurationsPage } from '../pages/configurations/configurations'
import { EventsPage } from '../pages/events/events'
import { NodesPage } from '../pages/nodes/nodes'
import { OverviewPage } from '../pages/overview/overview'

import { ServicePage } from '../pages/service/service'

import { ServicesPage } from '../pages/services/services'
import { SettingsPage } from '../pages/settings/settings'

export const titles = messages({
  overview: ['Overview', '概览'],
  services: ['Services', '服务'],
  configurations: ['Configurations', '配置'],
  clients: ['Clients', '客户端'],
  events: ['Events', '事件'],
  nodes: ['Nodes', '节点'],
  settings: ['Settings', '设置'],
})

/** An entry of the navigation. */
export interface Section {
  name: keyof typeof titles
  /** The key after g. */
  key?: string
  /** Without a resource: in any namespace. */
  allowed: (where?: Resource) => boolean
  /** By their names in the URL. The entry leads to the one with its own name. */
  pages: Record<string, ComponentType>
}

export const sections: Section[] = [
  {
    name: 'overview',
    key: 'o',
    allowed: () => may('operator read'),
    pages: { overview: OverviewPage },
  },
  {
    name: 'services',
    key: 's',
    allowed: (where) => may('service read', where),
    pages: { services: ServicesPage, service: ServicePage },
  },
  {
    name: 'configurations',
    key: 'c',
    allowed: (where) => may('configuration read', where),
    pages: { configuration: ConfigurationPage, configurations: ConfigurationsPage, comparison: ComparisonPage },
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
    allowed: (where) => may('service read', where) || may('configuration read', where),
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

export const sectionOf = (page: string) => sections.find((s) => Object.hasOwn(s.pages, page))
