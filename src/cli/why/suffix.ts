/** Lets the end of a name stand for the whole, since generated names differ mostly there. */
import { isRefusal } from '../survey/observation.ts'
import type { Survey } from '../survey/survey.ts'
import { hostNameOf, type Subject } from './subject.ts'
import { type Verdict, verdict } from './verdict.ts'

export interface Inquiry {
  /** With the whole name, if a unique suffix was given. */
  readonly subject: Subject
  readonly survey: Survey
  readonly verdict: Verdict
}

/** Undefined if no seed has replied. A survey also asks its subject, so it is repeated once a suffix is resolved. */
export async function inquire(
  asked: Subject,
  surveyOf: (subject: Subject) => Promise<Survey | undefined>,
): Promise<Inquiry | undefined> {
  const first = await surveyOf(asked)
  if (first === undefined) return undefined
  const found = verdict(asked, first)
  const [name, another] = suffixMatches(first, found)
  if (name === undefined || another !== undefined) return { subject: asked, survey: first, verdict: found }
  const subject = { name }
  const survey = await surveyOf(subject)
  return survey && { subject, survey, verdict: verdict(subject, survey) }
}

/** The names, or host names in default names, that end with the subject. None if it is an address, or known as it is. */
export function suffixMatches(
  { listed, failed, accounts }: Survey,
  { subject, isUnknown }: Verdict,
): readonly string[] {
  if (!isUnknown || subject.host !== undefined) return []
  // A refusal has an address in place of a name.
  const remembered = accounts.flatMap(({ observations }) => observations.filter((each) => !isRefusal(each)))
  const matches = [...listed, ...failed, ...remembered].flatMap(
    ({ name }) => [name, hostNameOf(name)].find((each) => each?.endsWith(subject.name)) ?? [],
  )
  return matches.includes(subject.name) ? [] : [...new Set(matches)].sort()
}
