/** The room that text takes on a terminal, where East Asian characters and emoji fill two cells (Unicode Annex 11). */

/** Regular expressions have no property for East Asian width, so these are its wide and fullwidth blocks. */
const WIDE_BLOCKS = [
  String.raw`\u1100-\u115f\u2329\u232a\u2e80-\u303e\u3041-\u3247\u3250-\ua4cf\ua960-\ua97f\uac00-\ud7a3\uf900-\ufaff`,
  String.raw`\ufe10-\ufe19\ufe30-\ufe6f\uff01-\uff60\uffe0-\uffe6\u{16fe0}-\u{1b2ff}\u{1f200}-\u{1f2ff}\u{20000}-\u{3fffd}`,
].join('')
const WIDE = new RegExp(String.raw`^[${WIDE_BLOCKS}\p{Emoji_Presentation}]|^\p{Emoji}\ufe0f`, 'u')
const WITHOUT_WIDTH = /[\p{Mn}\p{Me}\p{Cf}]/gu
const ASCII = /^[ -~]*$/

let segmenter: Intl.Segmenter | undefined

/** Characters as a reader counts them. ASCII skips the segmenter, which is slow to create. */
function graphemes(text: string): string[] {
  if (ASCII.test(text)) return text.split('')
  segmenter ??= new Intl.Segmenter()
  return Array.from(segmenter.segment(text), ({ segment }) => segment)
}

function graphemeCells(grapheme: string): number {
  return WIDE.test(grapheme) ? 2 : Array.from(grapheme.replace(WITHOUT_WIDTH, '')).length
}

export function cellsOf(text: string): number {
  return graphemes(text).reduce((sum, grapheme) => sum + graphemeCells(grapheme), 0)
}

/** With blanks after it, up to `width` cells. */
export function padded(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - cellsOf(text)))
}

/** The longest run of whole characters from the start that fits into `width` cells. */
export function fittingStart(text: string, width: number): string {
  let room = width
  return graphemes(text)
    .filter((grapheme) => (room -= graphemeCells(grapheme)) >= 0)
    .join('')
}

/** The text in at most `width` cells, with an ellipsis if it is cut. */
export function cut(text: string, width: number): string {
  return cellsOf(text) > width ? `${fittingStart(text, width - 1)}…` : text
}
