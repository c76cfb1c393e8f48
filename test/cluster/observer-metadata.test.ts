import { expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'

const options = { seeds: ['127.0.0.1:7001'], readMetadata: (raw) => ({ http: raw.http }) }

it('Only an observer may omit the metadata that readMetadata demands', () => {
  expect(new Cluster({ ...options, observe: true }).self.metadata).toBeNull()
  expect(() => new Cluster(options)).toThrow("readMetadata threw on this member's own metadata")
})
