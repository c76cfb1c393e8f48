import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { repositoryFiles, ROOT } from '../repository.ts'

/** Prints the test files that the steps run whole. It skips the wrappers of each command, which would install programs. */
const LIST_FILES = String.raw`
  set -euo pipefail
  source .ci/steps
  seed=1
  subject() { :; }
  vitest() { [[ $* == *--testNamePattern* ]] || printf '%s\n' "$@"; }
  step() {
    shift 2
    for (( ; $#; )); do
      case $1 in
        vitest | release_tests | campaigns) "$@"; return ;;
        test | test:*) npx vitest list --filesOnly --config test/vitest.config.ts --mode "$(cut -d : -f 2 <<<"$1")" ;;
      esac
      shift
    done
  }
  default_tier; release_tier; search_tier; long_tier`

it('Every test file belongs to a step of .ci/steps', () => {
  const inSteps = new Set(execFileSync('bash', ['-c', LIST_FILES], { cwd: ROOT, encoding: 'utf8' }).split('\n'))
  const tests = repositoryFiles().filter((path) => /\.test\.\w+$/.test(path))
  expect(tests).toContain('test/ci/steps.release.test.ts')
  expect(tests.filter((path) => !inSteps.has(path))).toEqual([])
})
