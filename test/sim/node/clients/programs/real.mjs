import './api.mjs'
import { playAll } from './scenes.mjs'

process.stdout.write(JSON.stringify({ outcomes: await playAll() }), () => process.exit())
