package views

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/lanternist/lanternist/internal/row"
)

// secretWord matches a word of a name that stands for a credential. Long words also match inside a word, as in
// "passwordhash" and "accesstoken"; "salt" must be the whole word, because "basalt" is a stone.
var secretWord = regexp.MustCompile(`^(pass|pwd|pw|passe|salt|salts|jwt|otp|totp|hotp|cvv|cvc|credentials?|dsn|senha|kennwort|encrypted|ciphertext)$|` +
	`password|passwd|passphrase|passcode|passwort|wachtwoord|contrase[nñ]a|` +
	`secret([^a]|$)|` + // not secretary
	`token([^io]|$)|` + // not tokenized, tokenomics
	`^(api|private|secret|access|auth|encryption|signing|session|pass|pw|otp|hashed)(key|hash|salt|digest|code)s?$|` +
	`^(licen[sc]ekey|connectionstring|(database|webhook)ur[il])s?$`)

// secretPair matches two neighbouring words of a name, separated by a blank, that only together stand for a credential.
var secretPair = regexp.MustCompile(`\b(api|private|access|auth|encryption|signing|session|master|shared|licen[sc]e|activation|hashed) keys?\b|` +
	`\b(backup|recovery|verification|one time|reset|login|access|invite|invitation|hashed) codes?\b|` +
	`^pin$|\b(access|security|login|user|card|hashed) pin$|^(pin|key) hash$|\bauth config$|\b(auth|request|extra|custom) headers$|` +
	`\b(database|db|connection|jdbc|postgres|postgresql|mysql|mongo|mongodb|redis|amqp|broker|smtp|webhook|web hook) ur[il]s?\b|` +
	`\b(connection|conn) (strings?|str)\b|` +
	`\w digest$`)

// personalNumber matches the end of a name that stands for the number of a person or of a payment card.
var personalNumber = regexp.MustCompile(`\b(ssn|cpf|aadhaar|iban|cardnumber|(credit|debit) card|social security|` +
	`(ssn|social security|social insurance|national insurance|national id|passport|drivers? licen[sc]e|card|cc) (number|num|no))$`)

// aboutSecret matches the last words of a name that only refers to a credential or describes it, as in api_key_id and
// token_type. A secret_id can be a credential itself.
var aboutSecret = regexp.MustCompile(`\b(ids?|uuid|type|method|scopes?|name|prefix|algorithm|status|public key)$`)

// cardTable matches the name of a table of payment cards, without separators.
var cardTable = regexp.MustCompile(`(bank|credit|debit|payment)cards?$`)

// contentWords are column names that take their meaning from the table, such as "key" in "api_keys".
var contentWords = []string{"key", "value", "hash", "sha256", "digest", "code", "data"}

// IsSecret reports whether the name of a column indicates that it holds a credential, such as a password, a token or a
// private key, or a personal number. Columns that are only about one, such as password_changed_at and token_count, do not hold any.
func IsSecret(s *row.Schema, c row.Column) bool {
	words := NameWords(c.Name)
	if len(words) == 0 || !canHoldSecret(c.Type.Class, words) {
		return false
	}
	if isSecretName(words) {
		name := strings.Join(words, " ")
		return name == "secret id" || !aboutSecret.MatchString(name)
	}
	switch JoinedWords(c.Name) {
	case "key": // in a row that belongs to a person, a key usually opens a link without a login
		if HasColumnNamed(s, "email", "userid", "ownerid") && !HasColumnNamed(s, "value") {
			return true
		}
	case "url":
		return strings.Contains(JoinedWords(s.Name), "webhook")
	case "number":
		return cardTable.MatchString(JoinedWords(s.Name))
	}
	isContent := len(words) == 1 && slices.Contains(contentWords, words[0]) || words[len(words)-1] == "hash"
	return isContent && isSecretName(NameWords(s.Name))
}

// WasSecret reports whether a column IsSecret in one of the definitions of its table. So a rename exposes nothing.
func WasSecret(c *row.Column, versions []*row.Schema) bool {
	return slices.ContainsFunc(versions, func(s *row.Schema) bool {
		at, _ := s.Locate(c)
		return at >= 0 && IsSecret(s, s.Columns[at])
	})
}

// canHoldSecret reports whether a column of the class can hold a credential. An integer can only if its name ends in a
// credential or a personal number, such as otp.
func canHoldSecret(class row.Class, words []string) bool {
	switch class {
	case row.Bool, row.Enum, row.Float, row.Numeric, row.Money, row.Date, row.Time, row.Timestamp, row.TimestampTZ, row.Interval, row.Range,
		row.Point, row.Geometry, row.Vector, row.Network:
		return false
	case row.Int:
		return isSecretName(words[len(words)-1:]) || personalNumber.MatchString(strings.Join(words, " "))
	}
	return true
}

// isSecretName reports whether the words of a name stand for a credential.
func isSecretName(words []string) bool {
	name := strings.Join(words, " ")
	return slices.ContainsFunc(words, secretWord.MatchString) || secretPair.MatchString(name) || personalNumber.MatchString(name)
}

// NameWords splits a name into its words, in lower case: "two_factor_secret", "twoFactorSecret" and "TwoFactorSECRET"
// have three, "APIKey" has two.
func NameWords(name string) []string {
	var words []string
	var word []rune
	end := func() {
		if len(word) > 0 {
			words, word = append(words, strings.ToLower(string(word))), nil
		}
	}
	runes := []rune(name)
	for i, r := range runes {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			end()
			continue
		}
		if unicode.IsUpper(r) && i > 0 {
			lowerBefore := !unicode.IsUpper(runes[i-1])
			lowerAfter := i+1 < len(runes) && unicode.IsLower(runes[i+1])
			if lowerBefore || lowerAfter {
				end()
			}
		}
		word = append(word, r)
	}
	end()
	return words
}

// JoinedWords returns a name in lower case without separators. Some frameworks write the names of tables that way.
func JoinedWords(name string) string { return strings.Join(NameWords(name), "") }

// HasColumnNamed reports whether the table has a column whose name, without separators, is one of names.
func HasColumnNamed(s *row.Schema, names ...string) bool {
	return slices.ContainsFunc(s.Columns, func(c row.Column) bool { return slices.Contains(names, JoinedWords(c.Name)) })
}
