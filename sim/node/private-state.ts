import { SimulationError } from '../kernel/errors.ts'

export function findSymbol(holder: object, description: string): symbol | undefined {
  return Object.getOwnPropertySymbols(holder).find((each) => each.description === description)
}

/** Reads what Node stores under an internal symbol. Throws `SIMULATION_NODE` if this version of Node has no such symbol. */
export function privateState(holder: object, description: string): unknown {
  const symbol = findSymbol(holder, description)
  if (symbol !== undefined) return Reflect.get(holder, symbol)
  throw new SimulationError(
    'SIMULATION_NODE',
    `rollcall/sim/node cannot work with Node ${process.version}, which lacks the symbol ${description}`,
  )
}
