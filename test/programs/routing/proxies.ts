/** Starts HAProxy and nginx on a host, in front of backends. */
import type { ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { launch } from '../../processes/launch.ts'
import { HTTP_PORT, TIMEOUT_MS } from './layout.ts'

const HAPROXY_TUNINGS = {
  default: { balance: 'roundrobin', check: '' },
  tuned: { balance: 'leastconn', check: 'inter 1s observe layer7 error-limit 1 on-error mark-down' },
} as const

/** nginx creates a folder for each at its start, by default below /var. */
const NGINX_BUFFERS = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']

/** It checks each backend with `GET /`. */
export function startHaproxy(
  host: string,
  backends: readonly string[],
  tuning: keyof typeof HAPROXY_TUNINGS,
): ChildProcess {
  const { balance, check } = HAPROXY_TUNINGS[tuning]
  const file = configFile(`global
  maxconn 400
listen service
  bind ${host}:${HTTP_PORT}
  mode http
  timeout connect ${TIMEOUT_MS}
  timeout server ${TIMEOUT_MS}
  timeout client 30s
  balance ${balance}
  option redispatch
  option httpchk GET /
${backends.map((backend) => `  server ${backend} ${backend}:${HTTP_PORT} check ${check}`).join('\n')}
`)
  return launch('haproxy', ['-q', '-db', '-f', file], { stdio: 'ignore' })
}

/** It repeats a request once after a status 500, because it would not count that as a failure otherwise. */
export function startNginx(host: string, backends: readonly string[]): ChildProcess {
  const file = configFile(`daemon off;
master_process off;
user root; # the only user of the namespace
pid nginx.pid;
error_log stderr emerg;
events {}
http {
  access_log off;
${NGINX_BUFFERS.map((buffer) => `  ${buffer}_temp_path ${buffer};`).join('\n')}
  upstream service {
    least_conn;
${backends.map((backend) => `    server ${backend}:${HTTP_PORT} max_fails=3;`).join('\n')}
    keepalive 32;
  }
  server {
    listen ${host}:${HTTP_PORT};
    location / {
      proxy_pass http://service;
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_connect_timeout ${TIMEOUT_MS}ms;
      proxy_read_timeout ${TIMEOUT_MS}ms;
      proxy_next_upstream http_500;
      proxy_next_upstream_tries 2;
    }
  }
}
`)
  return launch('nginx', ['-e', 'stderr', '-p', dirname(file), '-c', file], { stdio: ['ignore', 'ignore', 'inherit'] })
}

/** In a folder of its own, which is removed when this process exits. */
function configFile(text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-routing-'))
  process.once('exit', () => rmSync(folder, { recursive: true }))
  const file = join(folder, 'proxy.conf')
  writeFileSync(file, text)
  return file
}
