/** Hides passwords and tokens in endpoints, and in the errors of the service's own client, which often repeat them. */

/** Of a text that is as long, the rest is left out, since the patterns take quadratic time at worst. */
const TEXT_LIMIT = 4096
const MASK = '***'

/** Hiding a shorter text wherever it occurs would garble the message. */
const SHORTEST_REPEATED = 4

const VALUE = String.raw`"(?:\\.|[^"\\])*"?|'[^']*'?|\{[^}]*\}?|[^\s&;]+`
const QUOTE = String.raw`\\?["']?`
const SECRET_NAME = 'pass(?:word|wd|phrase)?|pwd|secret|token|jwt|credentials?|(?:api|access|secret|private)[-_]?key'
/** Before a colon, these are ordinary words or host names. */
const SECRET_PARAMETER = String.raw`key|auth|sig|signature|session(?:[-_]?id)?|[?&]code`
/** In `//token:8080`, and in a bare `token:8080` that is the whole text, the name is a host. */
const NOT_A_HOST = String.raw`(?<!(?:\/\/|@)[\w.-]*)(?!(?<=^[\w.-]*):\d{1,5}$)`

/** The first group of each pattern is the secret. */
const SECRETS: readonly RegExp[] = [
  new RegExp(String.raw`(?:${SECRET_NAME}|${SECRET_PARAMETER})\d*\s*(?:=|%3D)\s*(${VALUE})`, 'dgi'),
  new RegExp(String.raw`(?:${SECRET_NAME})${NOT_A_HOST}${QUOTE}\s*:\s*(${VALUE})`, 'dgi'),
  new RegExp(String.raw`(?:authorization|cookie)${NOT_A_HOST}${QUOTE}\s*[:=]\s*("[^"]*"?|.+)`, 'dgi'),
  /\bbearer(?:\s+|%20)(\S+)/dgi,
  /\bBasic\s+(?![a-z]+\b)([\w+/=]+)/dg,
  /\b(eyJ[\w-]+\.[\w.-]+)/dg,
]

/** People do not escape their passwords, so each reaches to the last `@`. The second finds those without a scheme. */
const USERINFO_IN_TEXT: readonly RegExp[] = [
  /(?<!\/)\/\/(?!\/)(\S*@)/dg,
  /(?<![\w.%+-])([\w.%+-]+:(?![\w:]*\/\/)\S*@)/dg,
]
const USERINFO_IN_ENDPOINT = /^(?:[\w+.:-]*\/\/)?(.*@)/dgs

interface Span {
  readonly from: number
  readonly to: number
  readonly replacement: string
}

export function endpointWithoutSecrets(endpoint: string): string {
  const text = shortened(endpoint)
  return replaced(text, [...spansOf(text, [USERINFO_IN_ENDPOINT], ''), ...spansOf(text, SECRETS, MASK)])
}

/** It also hides the secrets of `endpoint` where the text has them in another form. */
export function withoutSecrets(whole: string, endpoint = ''): string {
  const text = shortened(whole)
  const repeated = secretsOf(shortened(endpoint)).flatMap((secret) => occurrences(text, secret))
  return replaced(text, [...spansOf(text, USERINFO_IN_TEXT, ''), ...spansOf(text, SECRETS, MASK), ...repeated])
}

function secretsOf(endpoint: string): string[] {
  // Userinfo without a colon may be a token.
  const passwords = spansOf(endpoint, [USERINFO_IN_ENDPOINT], '').map(({ from, to }) =>
    endpoint.slice(from, to - 1).replace(/^[^:]*:/, ''),
  )
  const values = spansOf(endpoint, SECRETS, MASK).map(({ from, to }) => endpoint.slice(from, to))
  return [...passwords, ...values]
    .flatMap((secret) => [secret, decoded(secret)])
    .filter(({ length }) => length >= SHORTEST_REPEATED)
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** It ends at a space, because the first part of a URL would no longer look like one with a password. */
function shortened(text: string): string {
  return text.length <= TEXT_LIMIT ? text : `${text.slice(0, text.lastIndexOf(' ', TEXT_LIMIT) + 1)}...`
}

function spansOf(text: string, patterns: readonly RegExp[], replacement: string): Span[] {
  return patterns
    .flatMap((pattern) => [...text.matchAll(pattern)])
    .map(({ indices }) => {
      const [from, to] = indices?.[1] ?? [0, 0]
      return { from, to, replacement }
    })
}

function occurrences(text: string, secret: string): Span[] {
  const spans: Span[] = []
  for (let from = text.indexOf(secret); from >= 0; from = text.indexOf(secret, from + secret.length))
    spans.push({ from, to: from + secret.length, replacement: MASK })
  return spans
}

/** All spans are found in the original text, since one replacement could make the rest of a secret unrecognisable. */
function replaced(text: string, spans: readonly Span[]): string {
  let result = ''
  let end = 0
  for (const { from, to, replacement } of spans.toSorted((one, other) => one.from - other.from)) {
    if (from >= end) result += text.slice(end, from) + replacement
    end = Math.max(end, to)
  }
  return result + text.slice(end)
}
