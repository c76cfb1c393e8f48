// Stands in for a migration tool.
import pg from 'pg'

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL })
await pool.query('CREATE EXTENSION "uuid-ossp"')
await pool.query('CREATE TABLE plans (id uuid DEFAULT uuid_generate_v4(), name text)')
await pool.query("INSERT INTO plans (name) VALUES ('free')")
await pool.end()
