/** The examples that are Vitest files run here. */
import '../../examples/guide/first-tests.ts'
import '../../examples/guide/partition-vitest.ts'
import '../../examples/testing.ts'
