// A property that holds.
export default {
  members: 2,
  runs: 2,
  faults: ['crash'],
  program: () => ({ entry: new URL('./plain.mjs', import.meta.url) }),
}
