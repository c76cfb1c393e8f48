/** Node's `Request` and `Response` use the real `JSON`, which lacks the changes that a program has made to its own. */
import { answer } from '../answers.ts'
import { changedJson } from '../modules/overlays.ts'

export function patchJsonBodies(): void {
  for (const { prototype } of [Request, Response]) {
    // A subclass may override it.
    const readText = Reflect.get(prototype, 'text')
    answer<unknown, []>(prototype, 'json', (node, _, body, original) => {
      const json = changedJson(node, 'parse')
      return json === undefined ? original() : readText.call(body).then((text): unknown => json.parse(text))
    })
  }
  const NodeResponse = Response
  answer<unknown, [data?: unknown, init?: ResponseInit]>(Response, 'json', (node, given, _, original) => {
    const json = changedJson(node, 'stringify')
    if (json === undefined || given.length === 0) return original(...given)
    const [data, init] = given
    const text = json.stringify(data) as string | undefined
    // Node still checks the arguments, and chooses the status and headers.
    return new NodeResponse(text, original(text, init) as Response)
  })
}
