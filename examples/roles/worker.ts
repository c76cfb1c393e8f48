/** A worker that knows the price or the stock of one item, depending on `ROLE`. */
// #region worker
import { cluster, serve } from './member.ts'

const answer = cluster.self.metadata.role === 'price' ? '5' : '12'
await serve(async (item) => (item === 'tea' ? answer : undefined))
// #endregion
