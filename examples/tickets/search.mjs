// search.mjs
import { checkProperty } from 'rollcall/sim'

const result = await checkProperty(new URL('./property.mjs', import.meta.url), { reportDirectory: 'reports' })
console.log(String(result))
