/** A small server that exits gracefully. */
import { createServer } from 'node:http'

const server = createServer((_, response) => response.end(process.env.NAME)).listen(8080)
process.on('SIGTERM', () => server.close(() => process.exit(0)))
