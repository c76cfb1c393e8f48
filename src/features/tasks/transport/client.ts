/** Where `rollcall/tasks` plugs in, so that a service without tasks loads none of it. */
import type { Client, ClientContext, ClientDefinition } from '../../../cluster/client/client.ts'
import { DIRECT_CLIENT, type DirectClient } from '../../messaging/direct/client.ts'
import type { TasksCommand, TasksEvent } from './commands.ts'
import { TASKS } from './layer.ts'
import { TASK_METRICS } from './stats.ts'

export type TasksContext = ClientContext<unknown, TasksCommand>

export const TASKS_CLIENT: ClientDefinition<TasksClient> = {
  layer: TASKS,
  metrics: TASK_METRICS,
  create: (context) => new TasksClient(context),
}

export interface TasksPlugin {
  readonly stats: object
  onStarted(): void
  onEvent(event: TasksEvent): void
  /** The member leaves or closes. `atOnce`: peers are about to start its keys. May be called several times. */
  stop(atOnce: boolean): void
}

export class TasksClient implements Client<unknown, TasksEvent> {
  readonly context: TasksContext
  /** Set by the first `createTasks()`. */
  plugin: TasksPlugin | undefined

  constructor(context: TasksContext) {
    this.context = context
  }

  /** For the calls of tasks. */
  get direct(): Pick<DirectClient<unknown, unknown>, 'method' | 'reserve'> {
    return this.context.client(DIRECT_CLIENT)
  }

  get stats(): object {
    return this.plugin?.stats ?? {}
  }

  onStarted(): void {
    this.plugin?.onStarted()
  }

  onEvent(event: TasksEvent): void {
    this.plugin?.onEvent(event)
  }

  onDrain(): void {
    this.plugin?.stop(false)
  }

  beforeEnd(): void {
    this.plugin?.stop(true)
  }

  end(): void {
    this.plugin?.stop(true)
  }
}
