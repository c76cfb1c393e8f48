import { describeContracts } from './contract/suites.ts'
import { LAST_RELEASE } from './releases.ts'

describeContracts([LAST_RELEASE])
