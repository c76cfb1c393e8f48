// Usage: node real.mjs ADDRESS. Prints the results of the scenes against a real server.
process.env.ADDRESS = process.argv[2]
const { play } = await import('./play.mjs')
const results = { same: await play('same'), limits: await play('limits') }
process.stdout.write(JSON.stringify(results), () => process.exit())
