/** A self-signed certificate for servers on real loopback. Needs `openssl`. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const REQUEST = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=localhost
  -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout key.pem -out cert.pem`

/** The environment for a process that trusts a new certificate, and finds it in `TLS_CERT` and `TLS_KEY`. */
export function environmentWithCertificate(): NodeJS.ProcessEnv {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-tls-'))
  process.once('exit', () => rmSync(folder, { recursive: true }))
  execFileSync('openssl', REQUEST.split(/\s+/), { cwd: folder, stdio: 'pipe' })
  return {
    ...process.env,
    NODE_EXTRA_CA_CERTS: join(folder, 'cert.pem'),
    TLS_CERT: readFileSync(join(folder, 'cert.pem'), 'utf8'),
    TLS_KEY: readFileSync(join(folder, 'key.pem'), 'utf8'),
  }
}
