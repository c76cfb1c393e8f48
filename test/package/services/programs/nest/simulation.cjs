// Becomes src/simulation.spec.ts of the generated project, whose Jest configuration stays as it is.
it('survives faults', async () => {
  const { check } = await import('../../check.mjs')
  await check()
}, 1_800_000)
