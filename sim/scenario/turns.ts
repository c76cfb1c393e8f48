/** Which scenarios a seed has, and the order in which a property test plays them. */
import { HARSH_SHAPE_FAULTS, includesSet, type SearchFault } from './constraints.ts'
import { deploymentTurn } from './deploy/turns.ts'
import { partialTurn } from './partial/turns.ts'

export type Theme = 'usual' | 'partial-partition' | 'deployment'

export interface Turn {
  readonly seed: number
  readonly theme: Theme
}

/** For a search that plays one scenario for each seed. */
export function themeOf(seed: number, faults: readonly SearchFault[]): Theme {
  return specialThemes(seed, faults)[0] ?? 'usual'
}

/** The runs of a property test. A harsh one plays every theme of a seed, so that none displaces another. */
export function* turnsFrom(firstSeed: number, faults: readonly SearchFault[]): Generator<Turn, never> {
  const playsAll = includesSet(faults, HARSH_SHAPE_FAULTS)
  for (let seed = firstSeed; ; seed++) {
    const themes: readonly Theme[] = playsAll ? ['usual', ...specialThemes(seed, faults)] : [themeOf(seed, faults)]
    for (const theme of themes) yield { seed, theme }
  }
}

function specialThemes(seed: number, faults: readonly SearchFault[]): readonly Theme[] {
  const themes: Theme[] = []
  if (deploymentTurn(seed, faults) !== undefined) themes.push('deployment')
  if (partialTurn(seed, faults) !== undefined) themes.push('partial-partition')
  return themes
}
