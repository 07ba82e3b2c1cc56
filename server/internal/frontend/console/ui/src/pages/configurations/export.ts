import { toast, toastFailure } from '../../kit/toast'
import { failureOf, type Query, request } from '../../lib/api'
import { saveFile } from '../../lib/download'
import { messages } from '../../lib/i18n'

const t = messages({ nothing: ['There is no configuration to export.', '没有可导出的配置。'] })

/** Saves configurations as a zip. It reads all of it first, so that a broken export leaves no file. */
export async function download(selection: Query<'GET configs/export'>) {
  try {
    saveFile(await (await request('GET configs/export', selection)).blob(), `configs-${selection.namespace}.zip`)
  } catch (error) {
    if (failureOf(error).body.code === 'not-found' && !selection.configs) toast(t.nothing)
    else toastFailure(error)
  }
}
