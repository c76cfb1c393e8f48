import assert from 'node:assert/strict'
import { ProxyTracerProvider, trace } from '@opentelemetry/api'
import { onExit } from 'signal-exit'
import { exercise, NAME } from './exercise.mjs'

assert.ok(trace.setGlobalTracerProvider(new ProxyTracerProvider()))
onExit(() => console.log('exit of', NAME))
await exercise(() => assert.equal(globalThis[Symbol.for('signal-exit emitter')].count, 1))
