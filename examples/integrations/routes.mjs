/** The routes of fastify.mjs. Replace them with your own. */
export default async function routes(app) {
  app.get('/members', async () => app.cluster.members().map(({ name }) => name))
}
