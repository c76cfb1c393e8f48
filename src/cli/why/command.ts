/** The command `why`. */
import { escaped } from '../../characters.ts'
import { withoutWholeKeys } from '../../errors.ts'
import { type Command, command, UsageError } from '../command.ts'
import { ARGUMENTS, SEEDS } from '../observer.ts'
import { fetchSurvey } from '../survey/fetch.ts'
import { remembersMs } from '../survey/observation.ts'
import { splitLines } from '../survey/sides.ts'
import { jsonText, print, printWrapped, widthOf, wrapped } from '../text.ts'
import { reportedIncidents, reportLines, surveyLines } from './report.ts'
import { parseSubject, type Subject } from './subject.ts'
import { verdict } from './verdict.ts'

export const why: Command = command(
  {
    what: 'Explains why a member was removed, or cannot join. It asks a few members, and the member itself if it runs.',
    example: 'api-3 10.0.0.1',
    operands: {
      form: `<name>|<address> ${SEEDS.form}`,
      what: `a member’s name, the host name in a default name, or an IP address with or without a port; then the ${SEEDS.what}`,
    },
    table: ARGUMENTS,
  },
  async (values, { output, errors }, [first, ...seeds]) => {
    const subject = subjectOf(first)
    const survey = await fetchSurvey(values, seeds, errors, subject)
    if (survey === undefined) return 'unreached'
    const found = verdict(subject, survey)
    if (values.json) {
      const { accounts, sides } = survey
      const { cause, fits, isUnknown } = found
      const incidents = reportedIncidents(found, Date.now())
      printWrapped(errors, [...splitLines(sides ?? []), ...surveyLines(survey)])
      print(output, [
        jsonText({ cause, incidents, fits, known: !isUnknown, remembersMs: remembersMs(accounts), sides }),
      ])
    } else {
      const lines = reportLines(subject, survey, found)
      print(output, output.isTTY === true ? wrapped(lines.join('\n'), widthOf(output), 2) : lines)
    }
    return survey.accounts.length > 0 ? 'passed' : 'unreached'
  },
)

function subjectOf(text: string | undefined): Subject {
  if (text === undefined) throw new UsageError('needs a name or an address, and then a seed, such as api-3 10.0.0.1')
  const subject = withoutWholeKeys(text) === text ? parseSubject(text) : undefined
  if (subject === undefined) throw new UsageError(`${escaped(text)}: is neither a member’s name nor an IP address`)
  return subject
}
