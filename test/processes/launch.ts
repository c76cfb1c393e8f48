/** Starts the child processes of tests and programs. Those that still run, or are stopped, are killed when this process exits. */
import { type ChildProcess, spawn, type SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { childEnvironment } from './environment.ts'

const running = new Set<ChildProcess>()

process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})

export function launch(command: string, args: readonly string[], options: SpawnOptions): ChildProcess {
  const child = spawn(command, args, { ...options, env: childEnvironment(options.env) })
  // Without a pid the command could not be started, and 'error' follows in place of 'exit'.
  if (child.pid !== undefined) running.add(child)
  return child.once('exit', () => running.delete(child))
}

interface NodeOptions {
  readonly cwd?: string
  /** A command that runs the rest of its command line, such as `ip netns exec NAME`. */
  readonly wrapper?: readonly string[]
}

/** Runs a built script with an IPC channel that carries structured clones. */
export function launchNode(script: string, args: readonly string[], { cwd, wrapper = [] }: NodeOptions = {}) {
  const [command, ...rest] = [...wrapper, process.execPath, script, ...args] as [string, ...string[]]
  return launch(command, rest, { cwd, stdio: ['ignore', 'inherit', 'inherit', 'ipc'], serialization: 'advanced' })
}

/** The next message that `matches`. Rejects if the process ends first. */
export function nextMessage<Message>(child: ChildProcess, matches: (message: Message) => boolean = () => true) {
  return new Promise<Message>((resolve, reject) => {
    if (!running.has(child)) return onExit()
    child.on('message', onMessage).on('exit', onExit)

    function onMessage(message: Message): void {
      if (!matches(message)) return
      child.off('message', onMessage).off('exit', onExit)
      resolve(message)
    }

    function onExit(): void {
      reject(new Error(`${child.spawnargs.join(' ')} exited with ${child.exitCode ?? child.signalCode}`))
    }
  })
}

/** Sends SIGKILL, and resolves when the process is gone. */
export async function kill(child: ChildProcess): Promise<void> {
  if (!running.has(child)) return
  child.kill('SIGKILL')
  await once(child, 'exit')
}
