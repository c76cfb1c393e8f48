/** The entry of the script in a report's page. All that it imports runs in a browser, and so may use nothing of Node. */
import { decodePageData } from '../page-data.ts'
import { startKeyPicker } from './key-picker.ts'
import { startKeyboard } from './keyboard.ts'
import { startLines, startPlainLists } from './lines.ts'
import { Matrix } from './matrix.ts'
import { Moment } from './moment.ts'
import { startSidePanel } from './side-panel.ts'
import { Timeline } from './timeline.ts'
import { startToolbar } from './toolbar.ts'
import { Zoom } from './zoom.ts'

/** Takes the page's data as deflated JSON in base64. */
export default async function show(packed: string): Promise<void> {
  const bytes = Uint8Array.from(atob(packed), (character) => character.charCodeAt(0))
  const json = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate-raw'))
  const { picture, opening } = decodePageData(await new Response(json).text())
  const moment = new Moment(picture)
  const zoom = new Zoom(picture.scale)
  zoom.show(opening.fromMs, opening.toMs)
  for (const id of ['log', 'queries']) startLines(moment, id)
  startPlainLists(moment)
  startToolbar(moment, zoom)
  startKeyboard(moment, zoom, new Timeline(moment, zoom))
  new Matrix(moment)
  startSidePanel(moment)
  startKeyPicker(moment)
  moment.release(opening.atMs)
}
