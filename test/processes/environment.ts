/**
 * The environment of child processes that are measured. `NODE_EXTRA_CA_CERTS` is unset, because Node would parse its
 * certificates at every start. This process keeps the variable, since an installation may need it.
 */
export function childEnvironment(env: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
  return { ...env, NODE_EXTRA_CA_CERTS: undefined }
}
