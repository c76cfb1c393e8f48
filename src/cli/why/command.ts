/** The command `why`. */
import { escaped } from '../../characters.ts'
import { resolveOptions } from '../../cluster/options.ts'
import { withoutWholeKeys } from '../../errors.ts'
import { sharedText } from '../../runtime/seed-report.ts'
import { type Command, command, UsageError } from '../command.ts'
import { ARGUMENTS, SEEDS, sharedOf } from '../observer.ts'
import { print, widthOf, wrapped } from '../text.ts'
import { fetchSurvey } from './fetch.ts'
import { reportedIncidents, reportLines, surveyLines } from './report.ts'
import { parseSubject, type Subject } from './subject.ts'
import { verdict } from './verdict.ts'

export const why: Command = command(
  {
    what: 'Explains why a member was removed, or cannot join. It asks a few members, and the member itself if it runs.',
    example: 'api-3 10.0.0.1',
    operands: {
      form: `<name>|<address> ${SEEDS.form}`,
      what: `a member’s name, or an IP address with or without a port; then the ${SEEDS.what}`,
    },
    table: ARGUMENTS,
  },
  async (values, { output, errors }, [first, ...seeds]) => {
    const subject = subjectOf(first)
    const report = (text: string): void => print(errors, wrapped(escaped(text), widthOf(errors), 2))
    const survey = await fetchSurvey(values, seeds, { subject, report })
    if (survey.listed.length === 0) {
      const { cluster, keys } = resolveOptions(sharedOf(values))
      const here = sharedText(
        cluster,
        keys.map(({ fingerprint }) => fingerprint),
      )
      report(
        `No seed has replied (tried: ${here}). Give a healthy member as a seed, with its --cluster, and its key in ROLLCALL_KEY or --key-file.`,
      )
      return 'unreached'
    }
    const found = verdict(subject, survey)
    if (values.json) {
      print(output, [JSON.stringify({ cause: found.cause, incidents: reportedIncidents(found, Date.now()) })])
      for (const line of surveyLines(survey)) report(line)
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
