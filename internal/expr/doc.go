// Package expr is the language of expressions in views, rules, folds, casts, relays, queues and processes. It is CEL
// with exact decimals, and with nulls as in SQL. docs/views/expressions.md describes it for users.
//
// cel-go parses, checks and plans an expression. Its operators cannot be bound again, so this package works around them:
//
//  1. check.go checks the expression with the declarations that have always existed, and only if that fails with the
//     newer functions. More overloads would change inferred types, and with them the types of indexed fields. Where the
//     checker refuses to mix an integer with a double, or a value with null, a conversion is inserted.
//  2. trace.go finds the columns that each value comes from. resolve.go then chooses, as SQL does, the type as which a call
//     compares its operands. So values stay CEL's strings, and a call that compares plain texts is not changed.
//  3. rewrite.go copies the checked tree. It makes literals exact, and turns the operators that cel-go plans by itself
//     into calls.
//  4. plan.go replaces each planned call by one that handles nulls and decimals (call.go), or that evaluates its
//     arguments only as far as needed (logic.go). Other values reach cel-go's own function.
//
// Callers supply variables and their values.
//
// column.go and json.go convert values from columns and to JSON. rule.go compiles the expressions of access rules.
package expr
