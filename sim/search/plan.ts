/** What a search ranges over. `checkProperty` and swarms resolve their options into a plan, and take every scenario from it. */
import type { Settings } from '../../src/protocol/settings/settings.ts'
import { applicationOf, type RunOptions } from '../play/options.ts'
import type { Application } from '../scenario/assemble.ts'
import { type Turn, turnsOf } from '../scenario/turns.ts'
import { type Limits, limitsOf, type OpenLimits, type Property } from './options.ts'
import { type HostSettings, hostSettings } from './settings.ts'

/**
 * - `random`: that of `drawScenario`. It varies settings and latencies and leaves each fault to chance, which suits the protocol.
 * - `targeted`: that of `checkProperty`. It puts faults and calls close together, which finds the bugs of services.
 *
 * Later releases may add others.
 */
export const GENERATORS = ['random', 'targeted'] as const

export type GeneratorName = (typeof GENERATORS)[number]

interface BasePlan {
  readonly generator: GeneratorName
  /** False in a test of rollcall itself. */
  readonly hasUserCode: boolean
  readonly application: Required<Application>
  readonly settings: HostSettings
  /** The settings that programs chose in an earlier run. They cannot be known before one has run. */
  readonly programSettings?: readonly Settings[] | undefined
  /** The first run of a property. It reveals `programSettings`, so its own scenario never uses them. */
  readonly firstTurn?: Turn | undefined
  /** Whether the `random` generator draws names, keys and metadata. It has no effect with the user's code. */
  readonly ordinaryMembers?: boolean | undefined
}

/** Its limits have the defaults of `checkProperty`. */
export interface PropertyPlan extends BasePlan {
  readonly isProperty: true
  readonly limits: Limits
}

/** A limit that it leaves open has the default of `drawScenario`. */
export interface OpenPlan extends BasePlan {
  readonly isProperty: false
  readonly limits: OpenLimits
}

/** Plain data, since it goes to worker threads. */
export type SearchPlan = PropertyPlan | OpenPlan

export function defaultGenerator(code: RunOptions<unknown> | undefined): GeneratorName {
  return code === undefined ? 'random' : 'targeted'
}

export function propertyPlan<S, M>(property: Property<S, M>): PropertyPlan {
  const limits = limitsOf(property)
  return {
    isProperty: true,
    limits,
    firstTurn: turnsOf(property.seed, limits)[0],
    generator: 'targeted',
    hasUserCode: true,
    application: applicationOf(property),
    settings: hostSettings(property, limits),
  }
}

export function openPlan(limits: OpenLimits, code?: RunOptions<unknown>): OpenPlan {
  return {
    isProperty: false,
    limits,
    generator: defaultGenerator(code),
    hasUserCode: code !== undefined,
    application: applicationOf(code ?? {}),
    settings: hostSettings(code ?? {}, limits),
  }
}
