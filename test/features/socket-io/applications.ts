/**
 * The user's side of the life cycle recipes, by file name. Each application pauses twice until the test sends it a message: during
 * its initialisation, and in the handler of /slow.
 */
const PAUSE = `
  function pause(where = '') {
    process.send?.(where)
    return new Promise((resolve) => process.once('message', resolve))
  }`

export const APPLICATIONS = {
  'routes.mjs': `${PAUSE}
    export default async function routes(app) {
      app.addHook('onReady', async () => { await pause('initialising') })
      app.get('/', async () => app.cluster.state)
      app.get('/slow', () => pause('handling').then(() => app.cluster.state))
      process.once('SIGUSR2', () => app.cluster.leave())
    }`,
  'app.cjs': `${PAUSE}
    const app = (module.exports = require('express')())
    app.get('/', (_, response) => response.send(app.locals.cluster.state))
    app.get('/slow', (_, response) => pause('handling').then(() => response.send(app.locals.cluster.state)))
    app.use((_, response) => response.status(404).send('404'))`,
  'start-express.cjs': `${PAUSE}
    pause('initialising').then(() => require('./express.cjs'))`,
  'app.module.ts': `
    import { Controller, Get, Module } from '@nestjs/common'
    import { ClusterService } from './cluster.service.js'
    ${PAUSE}
    @Controller()
    class AppController {
      constructor(private readonly cluster: ClusterService) {}
      @Get() state() { return this.cluster.state }
      @Get('slow') slow() { return pause('handling').then(() => this.cluster.state) }
    }
    @Module({ controllers: [AppController], providers: [ClusterService] })
    export class AppModule {
      onApplicationBootstrap() { return pause('initialising') }
    }`,
  'tsconfig.json': JSON.stringify({
    compilerOptions: {
      module: 'nodenext',
      target: 'es2023',
      types: ['node'],
      strict: true,
      skipLibCheck: true,
      isolatedModules: true,
      experimentalDecorators: true,
      emitDecoratorMetadata: true,
    },
    files: ['main.ts'],
  }),
}
