// Package clienttest tests the clients in the folder clients against a real daemon. It has only tests.
//
// Each test deploys the shop of testdata on its own database, and runs programs in its client's language. A program
// finds the deployment in its environment:
//
//	LANTERNIST_URL      the API
//	LANTERNIST_JWT_1    a JWT of customer 1, to which the rule "customer" applies
//	LANTERNIST_JWT_2    the same for customer 2
//	LANTERNIST_TOKEN    the API token, which reads everything
//	LANTERNIST_CONFIG   the configuration, for commands such as "lanternist types"
//	DATABASE_URL        the source
//	BACKEND_URL         the application's backend
//
// The backend answers with plain text:
//
//	POST /write?token=position   commits the SQL in the body, and returns the position after the commit
//	POST /write?token=xid        commits it, and returns the xid: token of its transaction
//	POST /write?token=aborted    rolls it back, and returns the xid: token of its transaction
//	POST /login?customer=3       returns a JWT; with seconds=-3600, one that has expired
//	POST /revoke?customer=3      changes the rules so that none applies to this customer, and signals the daemon
package clienttest
