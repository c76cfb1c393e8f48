/** What the page on testing shows are tests: they run here. */
import '../../examples/testing.ts'
