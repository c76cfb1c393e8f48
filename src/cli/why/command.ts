/** The command `why`. */
import { escaped } from '../../input/characters.ts'
import { withoutWholeKeys } from '../../errors.ts'
import { realSurroundings } from '../../net/surroundings.ts'
import { type Command, command, UsageError } from '../command.ts'
import { ARGUMENTS, SEEDS } from '../observer.ts'
import { prepareSurvey } from '../survey/fetch.ts'
import { remembersMs } from '../survey/observation.ts'
import { splitLines } from '../survey/sides.ts'
import { jsonText, paragraphs, print, printWrapped } from '../text.ts'
import { reportedIncidents, reportLines, surveyLines } from './report.ts'
import { parseSubject, type Subject } from './subject.ts'
import { inquire, suffixMatches } from './suffix.ts'

export const why: Command = command(
  {
    what: 'Explains why a member was removed, or cannot join. It asks a few members, and the member itself if it runs.',
    example: 'api-3 10.0.0.1',
    operands: {
      form: `<name>|<address> ${SEEDS.form}`,
      what: `a member’s name or a unique suffix of it, the host name in a default name, or an IP address with or without a port; then the ${SEEDS.what}`,
    },
    table: ARGUMENTS,
  },
  async (values, { output, errors, surroundings = realSurroundings() }, [first, ...seeds]) => {
    const asked = subjectOf(first)
    const surveyOf = await prepareSurvey(values, seeds, errors, surroundings)
    const inquiry = surveyOf && (await inquire(asked, surveyOf))
    if (inquiry === undefined) return 'unreached'
    const { subject, survey, verdict: found } = inquiry
    const notice = subject.name === asked.name ? [] : [escaped(`Taking ${asked.name} to mean ${subject.name}.`)]
    if (values.json) {
      const { accounts, sides, brokenLinks, lossy } = survey
      const { cause, fits, isUnknown, partialPartition, hidden } = found
      const incidents = reportedIncidents(found, surroundings.wallClock())
      const matches = suffixMatches(survey, found)
      const candidates = matches.length > 1 ? matches : undefined
      printWrapped(errors, [...notice, ...splitLines(sides ?? []), ...surveyLines(survey)])
      print(output, [
        jsonText({
          cause,
          incidents,
          fits,
          known: !isUnknown,
          remembersMs: remembersMs(accounts),
          sides,
          candidates,
          partialPartition,
          brokenLinks,
          hidden: hidden.length > 0 ? hidden : undefined,
          lossy,
        }),
      ])
    } else {
      printWrapped(output, paragraphs([notice, reportLines(subject, survey, found)]))
    }
    return survey.accounts.length > 0 ? 'passed' : 'unreached'
  },
)

function subjectOf(text: string | undefined): Subject {
  if (text === undefined)
    throw new UsageError('Give a member’s name or address, and then a seed, such as api-3 10.0.0.1.')
  const subject = withoutWholeKeys(text) === text ? parseSubject(text) : undefined
  if (subject === undefined) throw new UsageError(`${escaped(text)}: is neither a member’s name nor an IP address`)
  return subject
}
