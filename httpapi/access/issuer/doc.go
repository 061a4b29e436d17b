// Package issuer turns the JWTs of end users into principals.
//
// A token passes these steps in order:
//
//  1. token.go parses it. Its iss selects the issuer, and the issuer's settings decide which algorithms are allowed.
//  2. The signature is verified with the shared secret, or with the issuer's key set. fetch.go downloads that, jwks.go
//     and key.go read it, and keycache.go decides when to download it again.
//  3. token.go checks sub, aud, exp and nbf.
//  4. claims.go evaluates the expressions of require and claims.
//
// set.go remembers accepted tokens, so that a user's further requests skip these steps.
//
// Keys come only from the configuration and the URLs in it. The headers jku, jwk, x5u and x5c of a token are ignored.
// Keys are fetched on demand, in a goroutine that ends within fetchTimeout, so a Set needs no closing.
package issuer
