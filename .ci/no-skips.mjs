/** A reporter for vitest that fails the run if a test was skipped. */
export default class NoSkips {
  /**
   * @param {readonly import('vitest/node').TestModule[]} modules
   * @returns {void}
   */
  onTestRunEnd(modules) {
    for (const { children, relativeModuleId } of modules) {
      for (const { fullName } of children.allTests('skipped')) {
        console.error(`FAIL ${relativeModuleId} > ${fullName}: skipped`)
        process.exitCode = 1
      }
    }
  }
}
