/** The shop with its bug, for `npx rollcall-sim swarm --service`. */
import type { PropertyOptions } from 'rollcall/sim'
import { checked, WORLDS } from './check.ts'
import { keepEach } from './shop.ts'

const shop: PropertyOptions<unknown> = { ...checked(keepEach), ...WORLDS }
export default shop
