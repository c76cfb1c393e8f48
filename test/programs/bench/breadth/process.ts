/** A child process of the benchmark. It runs the section that it is given, or else serves as a far end. */
import { End, type Setup } from './ends.ts'
import { SECTIONS } from './sections.ts'

const [json = '', section] = process.argv.slice(2)
const end = new End(JSON.parse(json) as Setup)
process.on('disconnect', () => process.exit(1))
if (section === undefined) {
  process.on('message', async ([name, ...args]) => process.send?.({ result: await end[name](...args) }))
} else {
  await SECTIONS[section](end)
  // The callback follows the results that were sent before.
  process.send?.(null, () => process.exit())
}
