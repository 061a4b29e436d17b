// Package pattern compiles event patterns and matches events against them. It implements the pattern language of
// Amazon EventBridge, so that existing rules can be used without changes:
//
//	{
//	  "detail-type": ["order.placed"],
//	  "detail": {
//	    "country": [{"anything-but": ["DE", "AT"]}],
//	    "total": [{"numeric": [">=", 100]}]
//	  }
//	}
//
// All fields of a pattern must match. A field matches if its value matches one entry of its list. An entry is a plain
// value or one of these operators:
//
//	{"prefix": "eu-"}                 also {"prefix": {"equals-ignore-case": "EU-"}}
//	{"suffix": ".png"}                also {"suffix": {"equals-ignore-case": ".PNG"}}
//	{"equals-ignore-case": "alice"}
//	{"wildcard": "*/lib/*.jar"}       \* is a star, \\ a backslash
//	{"numeric": [">", 0, "<=", 5]}    also "=", and one bound alone
//	{"cidr": "10.0.0.0/24"}
//	{"exists": true}                  or false
//	{"anything-but": ["a", "b"]}      texts, numbers, or prefix, suffix, equals-ignore-case, wildcard with texts
//
// In place of a field, "$or" has a list of two or more objects, of which one must match.
//
// # Lists in events
//
// A list in an event matches if one of its elements does. Fields below a list must match in the same element. An empty
// list and an object are no values: they match only {"exists": false}.
//
// Fields are compared in alphabetical order, and the first one below a list chooses the element. {"exists": false}
// therefore regards only this element if another field comes before it, and all elements otherwise.
//
// # Names of fields
//
// "a.b" means field b of object a, in patterns and in events. If a pattern has several lists for the same field, the
// last one applies.
//
// # Differences from EventBridge
//
// Numbers are compared exactly. EventBridge converts them to double-precision numbers. There, a number such as
// 9007199254740993, which has no double, is in no range. Postgres columns of type bigint and numeric have such numbers.
//
// AWS's library event-ruler 2.1.0 has these peculiarities, which this package does not copy:
//
//   - {"$or": [{"x": ["q"]}, {"x": ["q", "y"]}]} does not match {"x": "y"}.
//   - [{"wildcard": "*ab*"}, {"equals-ignore-case": "B"}] matches "äb".
//   - equals-ignore-case matches no emoji, and {"prefix": "a\""} matches "a".
//   - "010.0.0.1" is the address 10.0.0.1. Here it is a plain text.
//   - {"x": ["q"], "x.y": [{"exists": false}]} matches {"x": ["q", ["q"], {"y": 1}]}, because the second "q" is in an
//     element without y. Here the first "q" applies, which is in no element.
package pattern
