// Reduces each source map to the mappings at which the source's line changes. With source maps on, Node decodes a whole
// map for the first stack that it prints, and keeps it. A mapping for each token would cost more memory than the member itself.
// Stacks keep their files and lines, and lose their columns.

const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'

/** @type {import('rolldown').Plugin} */
export const lineMaps = {
  name: 'line-maps',
  generateBundle(_options, bundle) {
    for (const file of Object.values(bundle)) {
      if (!file.fileName.endsWith('.js.map')) continue
      const map = JSON.parse(file.source)
      const lines = decode(map.mappings).map((segments) => segments.filter(startsSourceLine))
      file.source = JSON.stringify({ ...map, names: [], mappings: encode(lines) })
    }
  },
}

/**
 * `[column, source, line in the source, column in the source]`, or only `[column]` for code without a source.
 * @typedef {number[]} Segment
 */

/**
 * @param {Segment} segment
 * @param {number} index
 * @param {Segment[]} segments
 */
function startsSourceLine([, source, line], index, segments) {
  return index === 0 || source !== segments[index - 1][1] || line !== segments[index - 1][2]
}

/**
 * The segments of each generated line, without their names. A map stores each field as the difference from its previous value,
 * and the column starts at 0 in each line.
 * @param {string} mappings
 * @returns {Segment[][]}
 */
function decode(mappings) {
  const previous = [0, 0, 0, 0]
  return mappings.split(';').map((line) => {
    previous[0] = 0
    return (line.match(/[^,]+/g) ?? []).map((text) =>
      fromVlq(text)
        .slice(0, previous.length)
        .map((difference, field) => (previous[field] += difference)),
    )
  })
}

/** @param {Segment[][]} lines */
function encode(lines) {
  const previous = [0, 0, 0, 0]
  const encodeField = (value, field) => {
    const difference = value - previous[field]
    previous[field] = value
    return toVlq(difference)
  }
  const encodeLine = (segments) => {
    previous[0] = 0
    return segments.map((segment) => segment.map(encodeField).join('')).join(',')
  }
  return lines.map(encodeLine).join(';')
}

/**
 * Each digit has five bits of a number, lowest first, and a sixth that is set if more follow. The number's lowest bit is its sign.
 * @param {string} text
 */
function fromVlq(text) {
  const numbers = []
  let [bits, shift] = [0, 0]
  for (const character of text) {
    const digit = BASE64.indexOf(character)
    bits |= (digit & 31) << shift
    shift += 5
    if (digit & 32) continue
    numbers.push(bits & 1 ? -(bits >> 1) : bits >> 1)
    bits = shift = 0
  }
  return numbers
}

/** @param {number} number */
function toVlq(number) {
  let bits = number < 0 ? (-number << 1) | 1 : number << 1
  let text = ''
  for (; bits > 31; bits >>= 5) text += BASE64[(bits & 31) | 32]
  return text + BASE64[bits]
}
