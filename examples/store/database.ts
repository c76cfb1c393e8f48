/** The store's database: a backend that keeps a price, the sessions and the invoices in memory. */
import { createServer } from 'node:http'

export const invoices: number[] = []
const sessions = new Map<string | null, string | null>()
let price = 1
let highestToken = 0

/** Undefined rejects the request. */
function execute(command: string, query: URLSearchParams): unknown {
  if (query.has('token')) {
    const token = Number(query.get('token'))
    if (token < highestToken) return undefined
    highestToken = token
  }
  switch (command) {
    case '/price':
      return price
    case '/raise':
      return ++price
    case '/claim':
      if (!sessions.has(query.get('user'))) sessions.set(query.get('user'), query.get('host'))
      return sessions.get(query.get('user'))
    case '/last-invoice':
      return invoices.at(-1) ?? 0
    case '/invoice':
      return invoices.push(Number(query.get('number')))
    default:
      return undefined
  }
}

// Like a real database, it keeps idle connections open.
createServer({ keepAliveTimeout: 0 }, (request, response) => {
  const { pathname, searchParams } = new URL(request.url ?? '', 'http://database')
  const result = execute(pathname, searchParams)
  response.writeHead(result === undefined ? 409 : 200).end(JSON.stringify(result))
}).listen(5000)
