/** The command `history`. */
import { realSurroundings } from '../../net/surroundings.ts'
import { type Command, command } from '../command.ts'
import { ARGUMENTS, SEEDS } from '../observer.ts'
import { fetchSurvey } from '../survey/fetch.ts'
import { remembersMs } from '../survey/observation.ts'
import { splitLines } from '../survey/sides.ts'
import { jsonText, print, printWrapped, widthOf } from '../text.ts'
import { surveyLines } from '../why/report.ts'
import { entriesOf } from './entries.ts'
import { refusedIn } from './refusals.ts'
import { historyLines, reportedEntry } from './report.ts'

export const history: Command = command(
  {
    what: 'Shows past partitions, outages, deploys and crash loops. Also shows the processes that are being refused.',
    example: '10.0.0.1',
    operands: SEEDS,
    table: ARGUMENTS,
  },
  async (values, { output, errors, surroundings = realSurroundings() }, seeds) => {
    const survey = await fetchSurvey(values, seeds, errors, surroundings)
    if (survey === undefined) return 'unreached'
    const { accounts, sides, brokenLinks, hidden, lossy } = survey
    const found = entriesOf(survey)
    if (values.json) {
      printWrapped(errors, [...splitLines(sides ?? []), ...surveyLines(survey)])
      const entries = found.map((entry) => reportedEntry(entry, surroundings.wallClock()))
      const refused = refusedIn(survey)
      const states = { sides, brokenLinks, hidden, lossy, refused: refused.length > 0 ? refused : undefined }
      print(output, [jsonText({ entries, remembersMs: remembersMs(accounts), ...states })])
    } else print(output, historyLines(found, survey, widthOf(output)))
    return accounts.length > 0 ? 'passed' : 'unreached'
  },
)
