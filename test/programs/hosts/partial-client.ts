/** The gateway's client in `partial.ts`. It fetches each URL that its parent sends, and replies with the body or the error. */
process.on('disconnect', () => process.exit())
process.on('message', async (url: string) => {
  const text = await fetch(url)
    .then((response) => response.text())
    .catch(String)
  process.send?.(text)
})
