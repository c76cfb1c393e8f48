/** Each distinct contract before that of the last release. */
import { describeContracts } from './contract/suites.ts'
import { LAST_RELEASE, listingOf, newestOfEach, upgradesSince } from './releases.ts'

const SOURCES = ['test/contract', 'test/layers/topics/support.ts']
const distinct = newestOfEach(upgradesSince('0.1'), (release) => listingOf(release, ...SOURCES))

describeContracts(distinct.filter((release) => release !== LAST_RELEASE))
