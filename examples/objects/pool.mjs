import pg from 'pg'
import { cluster, warn } from './serve.mjs'

export const pool = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  // Without this, queries that wait for a lock use up the server's connections. PgBouncer refuses it. Behind that,
  // delete the line, run ALTER ROLE your_user SET statement_timeout = 3000, and tell PgBouncer to RECONNECT.
  statement_timeout: 3000,
  query_timeout: 4000, // after a silent failover, an old connection never replies
  connectionTimeoutMillis: 4000,
}).on('error', warn)
cluster.on('close', () => pool.end())
