/** When each module runs. This is the algorithm of ECMAScript's cyclic module records, which finds cycles as Tarjan's does. */

/** Counts the modules that have had to wait. They run in the order in which they began to. */
let lastTurn = 0

export abstract class EvaluatedModule {
  abstract readonly dependencies: ReadonlyMap<string, EvaluatedModule>
  #isEvaluated = false
  #failure: { readonly error: unknown } | undefined
  /** That of the search which has reached this module, until its cycle is complete. */
  #stack: EvaluatedModule[] | undefined
  /** The lowest position in that stack which it leads to. */
  #lowestIndex = 0
  /** The module through which its cycle was entered, and which finishes last. Importers outside the cycle wait for that one. */
  #cycleRoot: EvaluatedModule | undefined
  /** Set while it is at a top-level `await`, or waits for one. */
  #turn: number | undefined
  #unfinishedDependencies = 0
  /** Bound: its importers. */
  #waitingImporters: EvaluatedModule[] | undefined
  /** Bound: the calls of `import()` that wait for it. */
  #waitingCalls: { resolve(): void; reject(error: unknown): void }[] | undefined

  /** Runs the body. Returns a promise if that has a top-level `await`. */
  protected abstract execute(): Promise<unknown> | undefined

  /** Whether its body has run to the end. */
  get isEvaluated(): boolean {
    return this.#isEvaluated
  }

  /** Runs the dependencies and then the module, once. Returns a promise only while a top-level `await` is outstanding. */
  evaluate(): Promise<void> | undefined {
    const stack: EvaluatedModule[] = []
    try {
      const root = this.#visit(stack)
      if (root.#turn === undefined) return undefined
      return new Promise((resolve, reject) => void (root.#waitingCalls ??= []).push({ resolve, reject }))
    } catch (error) {
      for (const module of stack) module.#failure = { error }
      throw error
    }
  }

  /** Returns the module that an importer depends on: this one within its cycle, and otherwise the cycle's root. */
  #visit(stack: EvaluatedModule[]): EvaluatedModule {
    if (this.#stack === undefined && this.#cycleRoot === undefined) this.#start(stack)
    const root = this.#cycleRoot ?? this
    const failure = this.#failure ?? root.#failure
    if (failure !== undefined) throw failure.error
    return root
  }

  #start(stack: EvaluatedModule[]): void {
    const index = stack.push(this) - 1
    this.#stack = stack
    this.#lowestIndex = index
    for (const dependency of this.dependencies.values()) {
      const awaited = dependency.#visit(stack)
      // A `require()` of an ES module begins another search, with a stack of its own.
      if (dependency.#stack === stack) this.#lowestIndex = Math.min(this.#lowestIndex, dependency.#lowestIndex)
      if (awaited.#turn === undefined) continue
      this.#unfinishedDependencies++
      awaited.#waitingImporters ??= []
      awaited.#waitingImporters.push(this)
    }
    if (this.#unfinishedDependencies > 0 || !this.#run()) this.#turn = ++lastTurn
    if (this.#lowestIndex < index) return
    for (const member of stack.splice(index)) {
      member.#stack = undefined
      member.#cycleRoot = this
    }
  }

  /** Returns whether the body has finished at once. */
  #run(): boolean {
    const running = this.execute()
    this.#isEvaluated = running === undefined
    running?.then(
      () => this.#runImporters(),
      (error: unknown) => this.#fail(error),
    )
    return this.#isEvaluated
  }

  /** All modules that have waited only for this one run without a pause, and so do those that waited only for them. */
  #runImporters(): void {
    const ready = this.#finish()
    const takeEarliest = (): EvaluatedModule | undefined =>
      ready.sort((one, other) => (other.#turn ?? 0) - (one.#turn ?? 0)).pop()
    for (let next = takeEarliest(); next !== undefined; next = takeEarliest()) {
      if ((next.#failure ?? (next.#cycleRoot ?? next).#failure) !== undefined) continue
      try {
        if (next.#run()) ready.push(...next.#finish())
      } catch (error) {
        next.#fail(error)
      }
    }
  }

  /** Returns the importers that wait for nothing else. */
  #finish(): EvaluatedModule[] {
    this.#isEvaluated = true
    this.#turn = undefined
    for (const call of this.#waitingCalls?.splice(0) ?? []) call.resolve()
    const importers = this.#waitingImporters?.splice(0) ?? []
    return importers.filter((importer) => --importer.#unfinishedDependencies === 0)
  }

  #fail(error: unknown): void {
    if (this.#failure !== undefined) return
    this.#failure = { error }
    for (const call of this.#waitingCalls?.splice(0) ?? []) call.reject(error)
    for (const importer of this.#waitingImporters?.splice(0) ?? []) importer.#fail(error)
  }
}
