import './browser'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fromNacos } from '../src/lib/bookmarks'
import { encode } from '../src/lib/router'

const places = {
  'configurationManagement?dataId=app*&group=G&appName=shop&namespace=dev': 'configurations?ns=dev&group=G&q=app*&app=shop',
  'configurationManagement?dataId=&group=&namespace=&pageNo=1': 'configurations?ns=public',
  'configurationManagement?namespace=undefined': 'configurations?ns=public',
  'newconfig?namespace=dev': 'configuration?ns=dev',
  'configdetail?dataId=a%26b&group=G&namespace=dev': 'configuration?ns=dev&group=G&id=a%26b',
  'configeditor?dataId=a&group=G&namespace=&searchDataId=b': 'configuration?ns=public&group=G&id=a',
  'historyRollback?dataId=a&group=G&historyDataId=b&historyGroup=H': 'configuration?group=H&id=b&tab=history',
  'historyRollback?namespace=dev': 'configurations?ns=dev',
  'historyDetail?dataId=a&group=G&nid=7&namespace=dev': 'configuration?ns=dev&group=G&id=a&tab=history',
  'listeningToQuery?listeningDataId=a&listeningGroup=G': 'configuration?group=G&id=a&tab=listeners',
  'listeningToQuery?dataId=a*&namespace=dev': 'configurations?ns=dev&q=a*',
  'serviceManagement?namespace=dev&serviceNameParam=ord&groupNameParam=G': 'services?ns=dev&group=G&q=ord',
  'serviceDetail?name=orders&groupName=G&namespaceId=dev': 'service?ns=dev&group=G&name=orders',
  'subscriberList?namespace=dev&name=orders&groupName=G': 'service?ns=dev&group=G&name=orders&tab=callers',
  subscriberList: 'services',
  namespace: 'settings',
  clusterManagement: 'nodes',
  userManagement: 'settings?tab=users',
  permissionsManagement: 'settings?tab=roles',
  login: '',
  services: undefined,
}

test('a route of the Nacos console leads to the matching page', () => {
  for (const [bookmark, want] of Object.entries(places)) {
    const [route = '', query] = bookmark.split('?')
    const found = fromNacos(route, new URLSearchParams(query))
    assert.equal(found && found[0] + encode(found[1]), want, bookmark)
  }
})
