/** Makes `npm test` repeatable. The other suites draw a new seed for each property, and print it if the property fails. */
import fc from 'fast-check'

fc.configureGlobal({ seed: 1 })
