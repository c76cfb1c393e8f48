/**
 * The code that runs in a report's page. Bundlers, minifiers and loaders rewrite functions but keep strings, so `.ci/bundle.mjs`
 * replaces this module with the finished text.
 */
import { filterLog } from './log-filter.ts'
import { page } from './page.ts'
import { TimeScale, Views } from './views.ts'

/** Declares `show(packed)`, which takes the page's data as deflated JSON in base64. */
export const PAGE_SCRIPT: string = `${[Views, TimeScale, page, filterLog].join('\n')}
async function show(packed) {
  for (const id of ['log', 'queries']) filterLog(document, id)
  const bytes = Uint8Array.from(atob(packed), (character) => character.charCodeAt(0))
  const json = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate-raw'))
  page(window, await new Response(json).json(), Views, TimeScale)
}`
