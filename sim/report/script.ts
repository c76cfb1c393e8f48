/**
 * The code that runs in a report's page: `page/main.ts` with all that it imports. It declares `show(packed)`. Users' bundlers and
 * loaders rewrite functions but keep strings, so the build and the browser tests replace this module with the text of `.ci/page-script.mjs`.
 */
export const PAGE_SCRIPT: string = `function show() {
  console.error('This report was written by the unbuilt sources of rollcall, so it is not interactive. Use the built package.')
}`
