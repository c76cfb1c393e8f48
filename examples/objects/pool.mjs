import pg from 'pg'
import { cluster, warn } from './serve.mjs'

export const pool = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  statement_timeout: 3000, // or queries that wait for a lock use up the server's connections
  query_timeout: 4000, // after a silent failover, an old connection never replies
  connectionTimeoutMillis: 4000,
}).on('error', warn)
cluster.on('close', () => pool.end())
