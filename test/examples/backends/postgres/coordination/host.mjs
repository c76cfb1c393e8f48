// The program of each host, real or simulated. It runs the functions of the module that APP names.
import { connect, ignore } from './apps/common.mjs'

async function sql(text) {
  const client = await connect()
  return (await client.query(text).finally(() => client.end())).rows
}

const app = { sql, ...(await import(`./apps/${process.env.APP}.mjs`)) }

export async function perform(name, args) {
  try {
    return { value: await app[name](...args) }
  } catch (error) {
    return { error: error.message }
  }
}

setInterval(ignore, 60_000)
process.on('message', ([name, args]) => void perform(name, args).then((outcome) => process.send(outcome)))
process.on('disconnect', () => process.exit())
process.send?.('loaded')
