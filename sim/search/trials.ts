/** The runs of a property search, in order. Each depends on what those before it have shown. */
import type { Settings } from '../../src/protocol/settings/settings.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { type Turn, turnsFrom } from '../scenario/turns.ts'
import { scenarioFor } from './generator.ts'
import type { Property } from './options.ts'
import { type PropertyPlan, propertyPlan } from './plan.ts'
import type { RunSummary } from './summary.ts'

/** All that decides a run, beside the property. Plain data, since it goes to workers. */
export interface Trial {
  readonly turn: Turn
  /** Those of the run before it. */
  readonly programSettings: readonly Settings[] | undefined
}

export class Trials<S, M> {
  readonly plan: PropertyPlan
  readonly #turns: Generator<Turn, never>
  /** The present turn, and as many as were looked at beyond it. */
  readonly #upcoming: Turn[] = []
  #remaining: number
  #programSettings: readonly Settings[] | undefined

  constructor(property: Property<S, M>) {
    this.plan = propertyPlan(property)
    this.#turns = turnsFrom(property.seed, property)
    this.#remaining = property.runs
  }

  /** Includes the present one. */
  get remaining(): number {
    return this.#remaining
  }

  /** The present trial, or a forecast of a later one, which holds unless a run in between shows something new. */
  peek(ahead: number = 0): Trial {
    while (this.#upcoming.length <= ahead) this.#upcoming.push(this.#turns.next().value)
    return { turn: this.#upcoming[ahead] as Turn, programSettings: this.#programSettings }
  }

  scenarioOf({ turn, programSettings }: Trial): Scenario {
    return scenarioFor({ ...this.plan, programSettings }, turn)
  }

  /** Moves on from the present trial, which has passed. */
  advance({ programSettings }: RunSummary): void {
    this.#upcoming.shift()
    this.#remaining--
    this.#programSettings = programSettings
  }
}
