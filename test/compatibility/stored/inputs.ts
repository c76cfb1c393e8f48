/** What a release was given when it wrote its files. The tests give this build the same, so none of it may change. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const SWARM = 'swarm --members 3..3 --workers 1 --kinds crash --replays 0'
export const SERVICE_SWARM = `${SWARM} --service service.mjs`
export const ROLLOUT_SWARM = 'swarm --workers 1 --replays 0 --service rollout.mjs'
export const FIREWALL_SWARM = 'swarm --workers 1 --replays 0 --service firewall.mjs'
export const SLOW_SWARM = 'swarm --workers 1 --replays 0 --service slow.mjs'
export const SHARED_SWARM = 'swarm --workers 1 --replays 0 --service shared.mjs'
export const FAILING_SWARM = 'swarm --workers 1 --replays 0 --service failing.mjs'
export const SECRET_SWARM = 'swarm --workers 1 --replays 0 --service secret.mjs'

/** The variable that `secret.mjs` sends in its calls. Stored files have a marker in place of its value. */
export const SECRET = { SHOP_TOKEN: 'tok_4f9a81c7d2e6' }

const MODULES = {
  'service.mjs': 'export default { service() {} }',
  'rollout.mjs':
    "export default { service() {}, members: 3, faults: ['deploy', 'partial-partition'], rollout: { maxUnavailable: 1 } }",
  'firewall.mjs': "export default { service() {}, members: 3, faults: ['firewall'] }",
  'slow.mjs':
    "export default { service() {}, call: () => 1, members: 3, faults: ['slow-service'], calls: ['read'], callsPerSecond: 2 }",
  'failing.mjs':
    "export default { service() {}, members: 3, faults: ['crash'], invariants: { 'no host stops': (sim) => sim.running.length === sim.hosts.length } }",
  'secret.mjs':
    "export default { service() {}, members: 2, faults: ['pause'], calls: [process.env.SHOP_TOKEN], call: (_, token) => token === process.env.SHOP_TOKEN, finally: { 'no call has the token': (_, calls) => calls.every(({ answer }) => !answer) } }",
  'backend.mjs':
    "export default { service() {}, backends: { store: { entry: new URL('store.mjs', import.meta.url) } } }",
  'shared.mjs':
    "export default { service() {}, members: 3, faults: ['partition'], backends: { store: { entry: new URL('store.mjs', import.meta.url) } } }",
  'store.mjs': "import { createServer } from 'node:net'; createServer().listen(6379)",
}

const EDITED = `\ufeff{ // edited by hand
  "seed": 1, "members": 3, "thread": true, "hungAfterMs": "5s", "settings": { "profile": "fast" },
  "steps": [
    { "atMs": "1s", "do": "block-service", "host": "m1", "forMs": "2s" },
    { "atMs": "2s", "do": "publish", "host": "m0", "count": 3, "bytes": 10 }
  ] }`

/** Writes the service modules of the swarms and replays, and `edited.json`. */
export function writeInputs(folder: string): void {
  for (const [name, text] of Object.entries(MODULES)) writeFileSync(join(folder, name), text)
  writeFileSync(join(folder, 'edited.json'), EDITED, 'utf16le')
}

export const OTHER_KEY: Buffer = Buffer.from('9f3cfbe0d17a42c86b5eff0813a7d4926c01bef5287d3e9a40c6f1b85d72e3a9', 'hex')

/** A key file in each form. Each has the given key and then {@link OTHER_KEY}. */
export function keyFilesWith(key: string): Buffer[] {
  const [base64, hex] = [OTHER_KEY.toString('base64'), OTHER_KEY.toString('hex')]
  const texts = [
    `${key}\n${base64}\n`,
    `# current\r\n${key} # since May\r\n; ${Buffer.from(OTHER_KEY.toReversed()).toString('base64')}\r\n${hex}\r\n`,
    `export ROLLCALL_KEY="${key}"\nOLD_KEY=${OTHER_KEY.toString('base64url')}\n`,
    `\ufeff${key},0x${hex}`,
  ]
  return [...texts.map((text) => Buffer.from(text)), Buffer.from(`\ufeff${key}\r\n${base64}`, 'utf16le')]
}
