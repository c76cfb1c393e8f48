// A client of the documents, for tests. Each word, such as `w7`, comes from an editor of its own.
import * as Y from 'yjs'

/** The update that adds a word. `padding` makes it larger. */
export function typed(word, padding = 0) {
  const doc = new Y.Doc()
  doc.clientID = Number(word.slice(1))
  doc.getText().insert(0, `${word} ${' '.repeat(padding)}`)
  return Y.encodeStateAsUpdate(doc)
}

export function wordsOf(updates) {
  const doc = new Y.Doc()
  for (const update of updates) Y.applyUpdate(doc, update)
  return doc.getText().toJSON().match(/\S+/g) ?? []
}
