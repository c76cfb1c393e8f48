/** The plugin that the Fastify recipe leaves to its user. */
export default async function routes(app) {
  const isReady = () => app.cluster.state === 'running' && !app.cluster.self.metadata.draining
  app.get('/ready', (_request, reply) => reply.code(isReady() ? 200 : 503).send())
  app.all('/:item', async () => 'ok')
}
