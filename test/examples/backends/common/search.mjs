// Usage: node search.mjs MODULE OPTIONS [NAME=VALUE]... Prints the coverage of a search, or its failure, as JSON.
import 'rollcall/sim/node'
import { checkProperty } from 'rollcall/sim'

const [module, options, ...variables] = process.argv.slice(2)
Object.assign(process.env, Object.fromEntries(variables.map((variable) => variable.split('='))))
const { default: property } = await import(`./${module}`)
const result = await checkProperty({ ...property, shrinkRuns: 0, reportDirectory: '.', ...JSON.parse(options) }).then(
  ({ runs, calls }) => ({ runs, calls }),
  ({ message, counterexample }) => ({ failure: message, hash: counterexample?.traceHash }),
)
console.log(JSON.stringify(result))
