/** The fields of examples/deploy without which Kubernetes refuses a pod, or leaves a lease without a majority. */
import { describe, expect, it } from 'vitest'
import { read } from '../repository.ts'

/** The file on one line, without comments. */
const flattened = (name) => read(`examples/deploy/${name}`).replace(/#.*/g, '').replace(/\s+/g, ' ')

describe.each(['kubernetes.yaml', 'stateful-set.yaml'])('The pods of %s', (name) => {
  it.each([
    'runAsNonRoot: true',
    'allowPrivilegeEscalation: false',
    'capabilities: drop: [ALL]',
    'seccompProfile: type: RuntimeDefault',
  ])('have "%s" for the restricted level', (field) => {
    expect(flattened(name)).toContain(field)
  })

  it('request CPU and memory', () => {
    expect(flattened(name)).toMatch(/requests: cpu: \d+m memory: \d+Mi/)
  })
})

it("The image's user is a number, since the kubelet cannot verify a name", () => {
  expect(flattened('Dockerfile')).toMatch(/USER [1-9]\d* /)
})

it('Voters are replaced independently, and prefer different nodes', () => {
  expect(flattened('stateful-set.yaml')).toContain('podManagementPolicy: Parallel')
  expect(flattened('stateful-set.yaml')).toContain(
    'kubernetes.io/hostname maxSkew: 1 whenUnsatisfiable: ScheduleAnyway',
  )
})
