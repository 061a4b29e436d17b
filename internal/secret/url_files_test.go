package secret

import "testing"

func TestNamesOfFilesAreNoSecrets(t *testing.T) {
	for query, secret := range map[string]bool{
		"cert_file=/c.pem&key_file=/k.pem": false, "token_file=/run/token": false, "token_url=https://login.example/token": false,
		"token_url=https://login.example/token?code=1": true, "token_url=https://u:p%40login.example": true, "token=1": true, "api_key_file=1": true,
	} {
		if got := InURL("kafka://a/t?" + query); got != secret {
			t.Errorf("%s: has a secret: %t, want %t", query, got, secret)
		}
	}
}
