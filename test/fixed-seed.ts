/** Makes a suite repeatable. Without this, fast-check draws a new seed for each property, and prints it if the property fails. */
import fc from 'fast-check'

fc.configureGlobal({ seed: 1 })
