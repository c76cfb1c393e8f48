/** What must hold for hello.mjs under any fault. hello-harsh-test.mjs searches it. */
// #region property
const entry = new URL('./hello.mjs', import.meta.url)

async function hello() {
  const reply = await fetch('http://localhost:8080/hello')
  if (!reply.ok) throw new Error(`status ${reply.status}`)
  return reply.text()
}

export default {
  members: 3,
  faults: 'harsh',
  program: (name) => ({ entry, env: { NAME: name, ROLLCALL_SEEDS: 'm0,m1' } }),
  calls: ['hello'],
  call: hello,
  finally: {
    'no answer is wrong': (_sim, calls) => calls.every(({ error, answer }) => error || answer.startsWith('hello')),
    'every host recovers': async (sim) => {
      if (sim.running.length < 2) return
      for (const host of sim.running) await sim.call(host, hello)
    },
  },
}
// #endregion
