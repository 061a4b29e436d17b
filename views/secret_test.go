package views

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/catalogtest"
)

func TestIsSecret(t *testing.T) {
	column := func(table, name, typ string) bool {
		return IsSecret(&row.Schema{Namespace: "public", Name: table}, row.Column{Name: name, Type: catalogtest.Types[typ]})
	}
	for _, name := range []string{
		"password", "Password", "PASSWORD", "encrypted_password", "passwordhash", "passwordHash", "userpassword", "password_digest", "hashed_pw",
		"passwd", "pwd", "user_pass", "pass_salt", "pass_hash", "passphrase", "passcode", "salt", "password_salt", "passwordSalt",
		"reset_password_token", "access_token", "accessToken", "accesstoken", "refresh_token", "token", "tokens", "tokenHash", "remember_token",
		"otp_secret", "otp", "totp_seed", "twoFactorSecret", "two_factor_recovery_codes", "otp_backup_codes", "backupCodes",
		"secret", "client_secret", "clientsecret", "secrets", "api_key", "apiKey", "APIKey", "apikey", "api_keys", "stripe_api_key",
		"private_key", "privateKey", "privatekey", "secret_access_key", "encryption_key", "session_key", "remember_digest", "credentials",
		"Kennwort", "passwort", "contraseña", "cvv", "ssn", "customer_ssn", "socialSecurityNumber", "card_number", "cc_num", "credit_card", "iban", "passport_no",
		"license_key", "licenceKey", "licensekey", "database_url", "DATABASE_URL", "db_uri", "redis_url", "dsn", "sentry_dsn", "connection_string",
		"ConnectionString", "conn_str", "webhook_url", "slackWebhookURL", "webhookurl",
		"pin", "security_pin", "pinHash", "hashedKey", "key_hash", "access_code", "encryptedPayload", "auth_config", "request_headers", "secret_id",
	} {
		if !column("users", name, "text") {
			t.Errorf("%s is not taken for a secret", name)
		}
	}
	for _, name := range []string{
		"passenger_id", "passengers", "compass_heading", "bypass", "passport_country", "passage", "tokenized_at", "tokenizer", "tokenised", "basalt", "salted",
		"saltwater", "secretary", "secretary_name", "secretariat", "desalted", "key", "key_name", "public_key", "keyboard", "monkey", "turkey", "donkey_count",
		"digest", "digestive", "option", "stop", "laptop", "hash_tag", "code", "country_code", "postal_code", "status_code", "apiary", "private", "private_note",
		"access", "session", "author", "id", "名前", "_", "",
		"license", "license_plate", "database_name", "url", "avatar_url", "connection_type", "webhook_name",
		"apiKeyId", "created_by_api_key_id", "tokenIds", "token_type", "token_prefix", "credentialPublicKey", "signing_key_algorithm",
		"pinned", "map_pin", "pin_code", "content_hash", "column_headers",
	} {
		if column("users", name, "text") {
			t.Errorf("%s is taken for a secret", name)
		}
	}
	for _, c := range []struct {
		table, name, typ string
		want             bool
	}{
		{"users", "password_changed_at", "timestamptz", false},
		{"users", "has_password", "bool", false},
		{"users", "token_count", "int", false},
		{"users", "token_id", "bigint", false},
		{"foods", "salt", "numeric", false},
		{"users", "otp", "int", true},
		{"users", "reset_token", "uuid", true},
		{"users", "password_hash", "bytea", true},
		{"users", "backup_codes", "texts", true},
		{"users", "credentials", "jsonb", true},
		{"api_keys", "key", "text", true},
		{"ApiKeys", "hash", "text", true},
		{"secrets", "value", "bytea", true},
		{"ApiKey", "lookupHash", "text", true},
		{"access_tokens", "sha256", "text", true},
		{"encrypted_settings", "value", "text", true},
		{"webhooks", "url", "text", true},
		{"files", "sha256", "text", false},
		{"grants", "apiKeyId", "uuid", false},
		{"api_keys", "name", "text", false},
		{"settings", "value", "text", false},
	} {
		if got := column(c.table, c.name, c.typ); got != c.want {
			t.Errorf("%s.%s of type %s is a secret: %t, want %t", c.table, c.name, c.typ, got, c.want)
		}
	}
}

func TestErrorOfAnExpressionQuotesNoSecret(t *testing.T) {
	for field, quoted := range map[string]bool{"api_key": false, "title": true} {
		v := compileView(t, `{view: v, from: orders, search: , fields: {
			c: {one: customers, on: {id: customer_id}, hidden: true, fields: {`+field+`: {column: name}}}, e: {cel: "timestamp(doc.c.`+field+`)"}}}`)
		s := openShop(t, v).snapshot()
		defer s.Close()
		_, err := v.Composer().Compose(s, []byte(textKey("10")))
		if !errors.Is(err, ErrEvaluate) || strings.Contains(err.Error(), "Ada") != quoted {
			t.Errorf("%s: %v, want the value quoted: %t", field, err, quoted)
		}
	}
}
