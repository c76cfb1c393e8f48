/** The backend of backend.mjs, which keeps one price. */
// #region database
import { createServer } from 'node:http'

let price = 1
createServer(({ url }, response) => {
  if (url === '/raise') price++
  response.end(JSON.stringify(price))
}).listen(5000)
// #endregion
