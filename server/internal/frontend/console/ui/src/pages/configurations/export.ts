import { toastFailure } from '../../kit/toast'
import { type Query, request } from '../../lib/api'
import { saveFile } from '../../lib/download'

/** Saves configurations as a zip. It reads all of it first, so that a broken export leaves no file. */
export async function download(selection: Query<'GET configs/export'>) {
  try {
    saveFile(await (await request('GET configs/export', selection)).blob(), `configs-${selection.namespace}.zip`)
  } catch (error) {
    toastFailure(error)
  }
}
