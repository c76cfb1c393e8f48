/**
 * Characters that nobody sees, or that change how the text around them is shown: control and format characters, fillers, selectors, tags,
 * halves of surrogate pairs, and all blanks but the ordinary space. In a name they would make two members look like one; in a log they
 * forge lines and steer the terminal.
 *
 * They are written out, as the sets that a regular expression knows by name grow with each version of Node, and members must agree
 * on what a name is. Ranges that Unicode keeps free for more of them are in it.
 */
const HIDDEN = new RegExp([
  String.raw`[\0-\x1f\x7f-\xa0\xad\u034f\u0600-\u0605\u061c\u06dd\u070f\u0890\u0891\u08e2\u115f\u1160\u1680\u17b4\u17b5\u180b-\u180f`,
  String.raw`\u2000-\u200f\u2028-\u202f\u205f-\u206f\u2800\u3000\u3164\ud800-\udfff\ufe00-\ufe0f\ufeff\uffa0\ufff0-\ufffb\ufffe\uffff`,
  String.raw`\u{110bd}\u{110cd}\u{13430}-\u{1343f}\u{1bca0}-\u{1bca3}\u{1d159}\u{1d173}-\u{1d17a}\u{e0000}-\u{e0fff}]`,
].join(''), 'u')

/** The index of the first character that nobody sees; -1 if there is none. */
export function hiddenAt(text: string): number {
  return text.search(HIDDEN)
}

const ALL_HIDDEN = new RegExp(HIDDEN.source, 'gu')
const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/**
 * The text on one line, with each character that nobody sees written as in code: `\n`, `\u{202e}`. All that others wrote goes through
 * this before people get to see it.
 */
export function escaped(text: string): string {
  return text.replace(ALL_HIDDEN, (character) => SHORT[character] ?? `\\u{${character.codePointAt(0)?.toString(16)}}`)
}

/** The same for a text that has lines of its own. What others wrote is {@link escaped} before it gets in there. */
export function escapedLines(text: string): string {
  return text.split('\n').map(escaped).join('\n')
}

/** The same for JSON without indentation. Its value does not change. */
export function escapedJson(json: string): string {
  const escapedUnit = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  return json.replace(ALL_HIDDEN, (character) => character.split('').map(escapedUnit).join(''))
}
