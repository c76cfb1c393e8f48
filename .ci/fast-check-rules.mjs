/** Rules for oxlint, against the calls of fast-check that pass without testing what they say. */

const isCallOf = ({ callee }, name) => callee.object?.name === 'fc' && callee.property.name === name

const rule = (message, isWrong) => ({
  create: (context) => ({ CallExpression: (node) => isWrong(node) && context.report({ node, message }) }),
})

export default {
  meta: { name: 'fast-check' },
  rules: {
    // no-floating-promises accepts `void`.
    'await-assert': rule(
      'Await fc.assert(), or the test passes although its property is false.',
      (call) =>
        isCallOf(call, 'assert') && (call.parent.type === 'ExpressionStatement' || call.parent.operator === 'void'),
    ),
    'sample-options': rule(
      'Pass { numRuns } to fc.sample(), which ignores a plain number.',
      (call) => isCallOf(call, 'sample') && call.arguments.length > 1 && call.arguments[1].type !== 'ObjectExpression',
    ),
  },
}
