/**
 * Runs the work that a socket read causes in one synchronous pass. Handlers only queue their journal entries and
 * outgoing frames, and schedule a task that writes them. The tasks run when the whole read has been handled, so all
 * requests of a read share their system calls, without a promise or another turn of the event loop.
 *
 * A task that is scheduled outside a read runs in a microtask. In both cases, no other code of the node is on the
 * stack. Like the microtask queue, the task queue is empty between callbacks, so the nodes of one process can share it.
 */

const tasks: Task[] = []
const lastTasks: Task[] = []
let isInPass = false
let hasMicrotask = false
const noBytes = Buffer.alloc(0)
const resolved = Promise.resolve()

/** A function that runs once at the end of the current pass, no matter how often it is scheduled. */
export class Task {
  readonly run: () => void
  isScheduled = false

  constructor(run: () => void) {
    this.run = run
  }

  schedule(): void {
    if (this.isScheduled) return
    this.isScheduled = true
    tasks.push(this)
    if (!isInPass) scheduleMicrotask()
  }

  /** Runs the task after all other tasks of the pass. It must not schedule another task. */
  scheduleLast(): void {
    if (this.isScheduled) return
    this.isScheduled = true
    lastTasks.push(this)
    if (!isInPass) scheduleMicrotask()
  }
}

function scheduleMicrotask(): void {
  if (hasMicrotask) return
  hasMicrotask = true
  // queueMicrotask would be slower, because it creates an AsyncResource.
  void resolved.then(runInMicrotask)
}

/** Handles bytes that were read. It must not throw. */
export type Receive = (bytes: Buffer, length: number) => void

/** Calls `receive`, and then the tasks that it has scheduled. */
export function runPass(receive: Receive, length: number, bytes: Buffer): void {
  if (isInPass) return receive(bytes, length)
  isInPass = true
  try {
    receive(bytes, length)
  } finally {
    runTasks()
  }
}

/** Whether the caller runs in a pass, as opposed to a timer, a promise callback or the end of a turn. */
export const isPassRunning = (): boolean => isInPass

/** Calls `complete`, which handles a finished disk write, and then the tasks that it has scheduled. */
export function runInPass(complete: () => void): void {
  runPass(complete, 0, noBytes)
}

function runInMicrotask(): void {
  hasMicrotask = false
  isInPass = true
  runTasks()
}

function runTasks(): void {
  // The loop also visits the tasks that these tasks schedule.
  for (const task of tasks) runTask(task)
  // Popping is faster than `tasks.length = 0`, which calls into V8's runtime.
  while (tasks.length > 0) tasks.pop()
  for (let task = lastTasks.pop(); task !== undefined; task = lastTasks.pop()) runTask(task)
  isInPass = false
}

function runTask(task: Task): void {
  task.isScheduled = false
  try {
    task.run()
  } catch (error) {
    // The error is unrelated to the connection that was read. It is reported as unhandled, so the node exits.
    void Promise.reject(error instanceof Error ? error : new Error(String(error)))
  }
}
