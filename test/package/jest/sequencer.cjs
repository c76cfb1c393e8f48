/** Runs the test files in the order of their names. */
module.exports = class {
  sort = (tests) => tests.toSorted((one, other) => one.path.localeCompare(other.path))
  cacheResults() {}
}
