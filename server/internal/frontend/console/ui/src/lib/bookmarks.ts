type Params = Record<string, string | false | undefined>

/** Returns the page and the parameters that match a route of the Nacos console, 2.x or 3.x. */
export function fromNacos(route: string, query: URLSearchParams): [page: string, params: Params] | undefined {
  // That console also writes "undefined" into its URLs.
  const get = (...names: string[]) => names.map((name) => query.get(name)).find((value) => value && value !== 'undefined') ?? ''
  const ns = get('namespace', 'namespaceId') || (query.has('namespace') && 'public')
  const config = (tab?: string, id = get('dataId'), group = get('group')): [string, Params] => {
    const exact = id && !`${id}${group}`.includes('*')
    return exact ? ['configuration', { ns, group, id, tab }] : ['configurations', { ns, group, q: id }]
  }
  const service = (tab?: string): [string, Params] =>
    get('name') ? ['service', { ns, group: get('groupName'), name: get('name'), tab }] : ['services', { ns }]
  switch (route) {
    case 'configurationManagement':
      return ['configurations', { ns, group: get('group'), q: get('dataId'), app: get('appName') }]
    case 'newconfig':
      return ['configuration', { ns, group: get('group') }]
    case 'configdetail':
    case 'configeditor':
    case 'configsync':
      return config()
    case 'historyRollback':
      return config('history', get('historyDataId', 'dataId'), get('historyGroup', 'group'))
    case 'historyDetail':
    case 'configRollback':
      return config('history')
    case 'listeningToQuery':
      return config('listeners', get('listeningDataId', 'dataId'), get('listeningGroup', 'group'))
    case 'serviceManagement':
      return ['services', { ns, group: get('groupNameParam'), q: get('serviceNameParam') }]
    case 'serviceDetail':
      return service()
    case 'subscriberList':
      return service('callers')
    case 'clusterManagement':
      return ['nodes', { ns }]
    case 'namespace':
    case 'settingCenter':
      return ['settings', { ns }]
    case 'userManagement':
      return ['settings', { ns, tab: 'users' }]
    case 'rolesManagement':
    case 'permissionsManagement':
      return ['settings', { ns, tab: 'roles' }]
    case 'login':
    case 'register':
    case 'welcome':
      return ['', { ns }]
  }
}
