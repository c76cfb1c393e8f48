/** One step of a lease's job that reads and then writes. `db` is a pool of `pg`, and the table `fence` has one row. */
// #region fence
// Stores the token, and matches no row once a later holder has stored its own.
const FENCE = 'UPDATE fence SET token = $1 WHERE token <= $1 RETURNING token'

export async function writeInvoice(db, token) {
  await db.query(FENCE, [token]) // from here on, no former holder can write
  const { rows } = await db.query('SELECT coalesce(max(number), 0) + 1 AS number FROM invoices')
  const insert = `WITH held AS (${FENCE}) INSERT INTO invoices (number) SELECT $2 FROM held`
  const { rowCount } = await db.query(insert, [token, rows[0].number])
  return rowCount === 1 // false if a later term has begun
}
// #endregion
