/** The fields of examples/deploy without which Kubernetes refuses a pod, or leaves a lease without a majority. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { ROOT } from '../repository.ts'

/** The file on one line, without comments. */
const read = (name) =>
  readFileSync(join(ROOT, 'examples/deploy', name), 'utf8')
    .replace(/#.*/g, '')
    .replace(/\s+/g, ' ')

describe.each(['kubernetes.yaml', 'stateful-set.yaml'])('The pods of %s', (name) => {
  it.each([
    'runAsNonRoot: true',
    'allowPrivilegeEscalation: false',
    'capabilities: drop: [ALL]',
    'seccompProfile: type: RuntimeDefault',
  ])('have "%s" for the restricted level', (field) => {
    expect(read(name)).toContain(field)
  })

  it('request CPU and memory', () => {
    expect(read(name)).toMatch(/requests: cpu: \d+m memory: \d+Mi/)
  })
})

it("The image's user is a number, since the kubelet cannot verify a name", () => {
  expect(read('Dockerfile')).toMatch(/USER [1-9]\d* /)
})

it('Voters are replaced independently, and prefer different nodes', () => {
  expect(read('stateful-set.yaml')).toContain('podManagementPolicy: Parallel')
  expect(read('stateful-set.yaml')).toContain('kubernetes.io/hostname maxSkew: 1 whenUnsatisfiable: ScheduleAnyway')
})
