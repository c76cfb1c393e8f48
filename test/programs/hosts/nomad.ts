/**
 * Runs examples/deploy/hello.nomad from the tarball, as deployment.md says: `node dist/test/programs/hosts/nomad.js`.
 * The job starts cold, scales and rolls, and every stop must be `left`. Consul, Nomad and dnsmasq share a network namespace
 * that has no route out. Needs micromamba.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { output, pack, Project } from '../../package/packed.ts'
import { kill } from '../../processes/launch.ts'
import { Namespaces, obstacle, removeOnSignal } from './namespaces.ts'

/** conda-forge has no later Consul, and later versions of Nomad need one. */
const TOOLS = ['consul=1.7.3', 'nomad=1.6.3']
const HOST = '10.0.0.1'
const SPACE = 'client'
const LIMIT_MS = 240_000

const CONSUL = 'bind_addr = "127.0.0.1"\ndisable_update_check = true\n'

const NOMAD = `
  disable_update_check = true
  client {
    network_interface = "eth0"
    cpu_total_compute = 4000
    options = { "fingerprint.denylist" = "env_aws,env_azure,env_digitalocean,env_gce" }
  }
  plugin "raw_exec" {
    config {
      enabled = true
      no_cgroups = true
    }
  }`

/** The manual's way without Consul's DNS. */
const SEEDS_TEMPLATE = `template {
    data = "{{ range service \\"hello-gossip\\" }}{{ .Address }}:{{ .Port }}\\n{{ end }}"
    destination = "local/seeds"
    change_mode = "noop"
  }`

const reason = obstacle()
if (reason !== undefined) throw new Error(`This check cannot run: ${reason}`)
removeOnSignal()

using project = new Project()
const path = (name: string) => join(project.folder, name)
const text = (name: string) => readFileSync(path(name), 'utf8')
const spaces = new Namespaces(0)
// `ip netns exec` mounts the files in this folder over those in /etc.
const etc = `/etc/netns/${spaces.nameOf(SPACE)}`
const servers: ChildProcess[] = []
const shell = (command: string) => spaces.inside(SPACE, `cd '${project.folder}' && ${command}`)

async function install() {
  const { folder } = project
  await project.install(await pack(folder))
  cpSync(path('node_modules/rollcall/examples/deploy'), folder, { recursive: true })
  await output(folder, 'npm', 'pkg', 'set', 'type=module')
  await output(
    folder,
    'micromamba',
    'create',
    '-yq',
    '-p',
    path('tools'),
    '--override-channels',
    '-c',
    'conda-forge',
    ...TOOLS,
  )
  process.env['PATH'] = [dirname(process.execPath), path('tools/bin'), process.env['PATH']].join(':')
  process.env['CHECKPOINT_DISABLE'] = '1'
  project.write('hello.nomad', text('hello.nomad').replaceAll('/opt/hello', folder))
}

function serve(...command: string[]) {
  servers.push(spawn('ip', ['netns', 'exec', spaces.nameOf(SPACE), ...command], { stdio: 'ignore' }))
}

async function until(title: string, holds: () => boolean) {
  const began = Date.now()
  while (!holds()) {
    assert.ok(Date.now() - began < LIMIT_MS, `timed out: ${title}\n${logs('stdout')}\n${logs('stderr')}`)
    await sleep(500)
  }
  console.log(`${title}: after ${Date.now() - began} ms`)
}

async function startServers() {
  spaces.add(SPACE)
  spaces.plug(SPACE, 'eth0', 'shared')
  shell(`ip addr add ${HOST}/24 dev eth0`)
  mkdirSync(etc, { recursive: true })
  writeFileSync(`${etc}/resolv.conf`, 'nameserver 127.0.0.1\n')
  project.write('consul.hcl', CONSUL)
  project.write('nomad.hcl', NOMAD)
  serve(
    'dnsmasq',
    '--no-daemon',
    '--conf-file=/dev/null',
    '--no-resolv',
    '--no-hosts',
    '--server=/consul/127.0.0.1#8600',
  )
  serve('consul', 'agent', '-dev', '-config-file', path('consul.hcl'))
  await until('Consul has a leader', () => shell('consul info 2>&1 || true').includes('leader = true'))
  serve('nomad', 'agent', '-dev', '-config', path('nomad.hcl'), '-data-dir', path('data'))
  await until('Nomad is ready', () => / ready\b/.test(shell('nomad node status 2>&1 || true')))
}

/** Of all allocations, also those that have stopped. */
function logs(stream: 'stdout' | 'stderr'): string {
  const allocations = existsSync(path('data/alloc')) ? readdirSync(path('data/alloc')) : []
  const files = allocations.map((id) => `data/alloc/${id}/alloc/logs/hello.${stream}.0`)
  return files.flatMap((file) => (existsSync(path(file)) ? text(file) : [])).join('')
}

/** The member list of each running allocation, as its service shows it. */
function lists(): string[][] {
  const program = `
    const services = await (await fetch('http://127.0.0.1:8500/v1/catalog/service/hello')).json()
    const list = ({ ServiceAddress, ServicePort }) => fetch('http://' + ServiceAddress + ':' + ServicePort).then((reply) => reply.text(), () => '')
    console.log(JSON.stringify(await Promise.all(services.map(list))))`
  project.write('lists.mjs', program)
  return (JSON.parse(shell('node lists.mjs')) as string[]).map((list) => list.split('\n').filter(Boolean))
}

/** Waits until so many members run, all list each other, and none is among `former`. Returns their names. */
async function whole(title: string, count: number, former: readonly string[] = []): Promise<string[]> {
  let names: string[] = []
  await until(title, () => {
    const all = lists()
    names = all[0] ?? []
    const agree = all.length === count && names.length === count && all.every((list) => list.join() === names.join())
    return agree && !names.some((name) => former.includes(name))
  })
  await until('the deployment has succeeded', () => /^Status += successful/m.test(shell('nomad job status hello')))
  return names
}

async function stop() {
  shell('nomad job stop -detach hello')
  await until('all have stopped', () => !/ running /.test(shell('nomad job allocs hello')))
}

async function check() {
  shell('consul kv put hello/rollcall-key "$(openssl rand -base64 32)"')
  shell('nomad job run -detach hello.nomad')
  await whole('a cold start of 3', 3)
  shell('nomad job scale -detach hello 6')
  const six = await whole('scaled to 6', 6)
  const key = '"$(consul kv get hello/rollcall-key)"'
  const checked = shell(
    `ROLLCALL_CLUSTER=hello ROLLCALL_KEY=${key} node_modules/.bin/rollcall check srv:hello-gossip.service.consul`,
  )
  assert.match(checked, /received a list of 6 members/)
  shell('nomad job scale -detach hello 3')
  await whole('scaled to 3', 3)
  project.write('hello.nomad', text('hello.nomad').replace('env {', 'env {\nRELEASE = "2"'))
  shell('nomad job run -detach hello.nomad')
  await whole('rolled', 3, six)
  await stop()

  const service = text('service.ts').replace('seeds: SEEDS', "seeds: () => readFile('local/seeds', 'utf8')")
  project.write('service.ts', `import { readFile } from 'node:fs/promises'\n${service}`)
  project.write('hello.nomad', text('hello.nomad').replace('resources {', `${SEEDS_TEMPLATE}\nresources {`))
  shell('nomad job run -detach hello.nomad')
  await whole('a cold start from a rendered file', 3)
  await stop()

  const leaves = [...logs('stdout').matchAll(/^leave (\S+) (\S+)$/gm)]
  assert.deepEqual([...new Set(leaves.map(([, , how]) => how))], ['left'], logs('stdout'))
  for (const name of six)
    assert.ok(
      leaves.some(([, leaver]) => leaver === name),
      `nobody saw ${name} leave`,
    )
  console.log(`All ${leaves.length} leave events were "left". The warnings were:\n${logs('stderr') || 'none'}`)
}

try {
  await install()
  await startServers()
  await check()
} finally {
  await Promise.all(servers.map(kill))
  // Nomad's tasks outlive it.
  const left = execFileSync('sh', ['-c', `ip netns pids ${spaces.nameOf(SPACE)} || true`], { encoding: 'utf8' })
  for (const pid of left.split('\n').filter(Boolean)) execFileSync('sh', ['-c', `kill -9 ${pid} || true`])
  rmSync(etc, { recursive: true, force: true })
  await spaces.close()
}
