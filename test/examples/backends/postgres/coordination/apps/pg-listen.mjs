import createSubscriber from 'pg-listen'
import { connectionString, ignore, MODE, newPool } from './common.mjs'

const pool = newPool()
const subscriber = createSubscriber({ connectionString }, { retryTimeout: 600_000, retryInterval: 500 })
const mails = []
let cached

export async function start() {
  subscriber.events.on('error', ignore)
  if (MODE !== 'stale') subscriber.events.on('connected', () => (cached = undefined))
  subscriber.notifications.on('Prices', () => (cached = undefined)).on('signup', (user) => mails.push(user))
  await subscriber.connect()
  for (const channel of ['Prices', 'signup']) await subscriber.listenTo(channel)
}

export const read = async () => (cached ??= (await pool.query('TABLE price')).rows[0].n)
export const write = (price) => pool.query(`UPDATE price SET n = ${price}; NOTIFY "Prices", '${price}'`).then(ignore)
export const signUp = (user) => subscriber.notify('signup', user).then(ignore)
export const sent = () => mails
