export const DATABASE_URL = 'postgres://postgres@db/postgres'
export const POOL_OPTIONS = { connectionTimeoutMillis: 10_000, keepAlive: true, keepAliveInitialDelayMillis: 10_000 }

export const SCHEMA = `
  CREATE TABLE IF NOT EXISTS users AS SELECT id, 'users ' || id AS name FROM generate_series(1, 100) id;
  CREATE TABLE IF NOT EXISTS products AS SELECT id, 'products ' || id AS name FROM generate_series(1, 100) id;
  CREATE TABLE IF NOT EXISTS orders (id text PRIMARY KEY);
  CREATE TABLE IF NOT EXISTS lines (id text PRIMARY KEY);
`
