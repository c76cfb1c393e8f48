/** A reporter for vitest that names the tests that passed only on a retry, for the summary of `.ci/run`. */
export default class Retries {
  /**
   * @param {readonly import('vitest/node').TestModule[]} modules
   * @returns {void}
   */
  onTestRunEnd(modules) {
    for (const { children, relativeModuleId } of modules) {
      for (const test of children.allTests('passed')) {
        if (test.diagnostic()?.flaky) console.log(`NOTE passed only on a retry: ${relativeModuleId} > ${test.fullName}`)
      }
    }
  }
}
