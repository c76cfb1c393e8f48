/** An error with the code that Node's own loader gives it: programs test these codes to probe for optional dependencies. */
export function loaderError(
  code: string,
  message: string,
  Kind: ErrorConstructor | TypeErrorConstructor = Error,
): Error {
  return Object.assign(new Kind(message), { code })
}
