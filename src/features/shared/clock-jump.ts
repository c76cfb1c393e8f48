/** The cause and the remedy, for the warning of a feature that has to treat a jump of the wall clock as a suspend. */
export function clockJumped(byMs: number): string {
  const causes = 'the machine was suspended or its clock was corrected, which WSL2 can do twice a minute'
  return `the wall clock jumped forward by ${Math.round(byMs)} ms: ${causes}; if this repeats, repair the time synchronization`
}
