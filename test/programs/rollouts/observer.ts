/** Is loaded before a real entry file, and reports to the orchestrator. It keeps no process alive, and handles no signal. */
import { subscribe } from 'node:diagnostics_channel'

export type Observation = 'check passed' | 'peer failed'

function report(observation: Observation): void {
  process.send(observation, () => {})
}

subscribe('http.server.response.finish', ({ request, response }) => {
  if (request.url === '/ready' && response.statusCode === 200) report('check passed')
})
subscribe('rollcall:leave', ({ reason }) => {
  if (reason === 'failed') report('peer failed')
})
