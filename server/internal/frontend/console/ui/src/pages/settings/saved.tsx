import { Button } from '../../kit/button'
import { Text, Time } from '../../kit/display'
import { Card } from '../../kit/layout'
import { Await, Empty, FailureNotice } from '../../kit/notice'
import { Table } from '../../kit/table'
import { request } from '../../lib/api'
import { saveFile } from '../../lib/download'
import { bytes } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import { type Loaded, useAction } from '../../lib/query'
import type { BackupFiles } from '../../lib/types.gen'

const t = messages({
  title: ['Automatic backups', '自动备份'],
  where: [
    (node: string, directory: string) => `Node ${node} keeps these in ${directory}. Copy them elsewhere to survive a lost disk.`,
    (node, directory) => `节点 ${node} 将这些备份保存在 ${directory}。请另存一份，以防磁盘损坏。`,
  ],
  none: ['No backup yet', '尚无备份'],
  when: ['Each node saves one within an hour of a change.', '每个节点会在数据变更后一小时内保存备份。'],
  saved: ['Saved', '保存时间'],
  occasion: ['Kind', '类型'],
  size: ['Size', '大小'],
  actions: ['Actions', '操作'],
  download: ['Download', '下载'],
  preview: ['Preview restore', '预览恢复'],
})

const occasions = messages({
  daily: ['Daily', '每日备份'],
  'before-restore': ['Before a restore', '恢复前的备份'],
  'before-keys': ['Before a change of keys', '密钥变更前的备份'],
})

/** Loads a backup of the node. The node may replace the file later, so a preview and its restore share one copy. */
export const loadSaved = async (name: string) => new File([await (await request('GET snapshots/file', { name })).blob()], name)

/** The backups that the serving node has saved by itself. */
export function Saved({ list, onPreview }: { list: Loaded<BackupFiles>; onPreview: (name: string) => void }) {
  const { run: download, failure } = useAction(async (name: string) => saveFile(await loadSaved(name), name))
  return (
    <Card title={t.title}>
      <FailureNotice of={failure} />
      <Await query={list}>
        {({ node, directory, items }) => (
          <>
            <p class="muted">
              <Text whole>{t.where(node, directory)}</Text>
            </p>
            <Table
              label={t.title}
              rows={items}
              rowKey={(file) => file.name}
              view={items?.map((file) => file.name).join()}
              empty={<Empty title={t.none}>{t.when}</Empty>}
              columns={[
                { title: t.occasion, cell: (file) => translate(occasions, file.occasion) },
                { title: t.saved, kind: 'fit', cell: (file) => <Time at={file.time} as="clock" /> },
                { title: t.size, kind: 'number', cell: (file) => bytes(file.bytes) },
                {
                  title: t.actions,
                  kind: 'actions',
                  cell: ({ name }) => (
                    <>
                      <Button small onClick={() => download(name)}>
                        {t.download}
                      </Button>{' '}
                      <Button small onClick={() => onPreview(name)}>
                        {t.preview}
                      </Button>
                    </>
                  ),
                },
              ]}
            />
          </>
        )}
      </Await>
    </Card>
  )
}
