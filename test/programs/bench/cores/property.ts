/** The property that the benchmark searches. It passes. */
import { options } from '../../bugs/services/torn-tail-kept.ts'

export default { ...options(false), faults: 'harsh' }
