import { MODE, sleep } from './common.mjs'

const ids = []
export const done = () => ids

export async function work({ id }) {
  ids.push(id)
  await sleep(100)
  if (MODE === 'twice' && id === 0) throw new Error('after the effect')
}
