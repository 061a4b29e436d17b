package route

import (
	"errors"
	"testing"
)

func TestParseToken(t *testing.T) {
	good := map[string]Token{
		"0/16B3748":                     {LSN: 0x16B3748},
		"0/16b3748":                     {LSN: 0x16B3748},
		"FFFFFFFF/FFFFFFFF":             {LSN: 1<<64 - 1},
		"1/0":                           {LSN: 1 << 32},
		"0/16B3748@" + epoch:            {LSN: 0x16B3748, Epoch: epoch},
		"xid:1":                         {XID: 1},
		"xid:18446744073709551615":      {XID: 1<<64 - 1},
		"xid:741@7301234567890123456-2": {XID: 741, Epoch: "7301234567890123456-2"},
	}
	for text, want := range good {
		if got, err := ParseToken(text); err != nil || got != want {
			t.Errorf("%q: got %+v, %v; want %+v", text, got, err, want)
		}
	}
	for _, text := range []string{
		"", "0", "/", "0/", "/1", "0/16B3748 ", " 0/1", "0/1/2", "0x1/2", "-1/2", "+1/2", "0/G", "100000000/0", "0/100000000", "1_0/0",
		"@", "0/1@", "0/1@7", "0/1@7-", "0/1@-1", "0/1@a-1", "0/1@7-1-1", "0/1@7-1@7-1",
		"xid:", "xid:0", "xid:-1", "xid:+1", "xid:1.5", "xid:18446744073709551616", "XID:1", "lsn:0/1", "741",
	} {
		if got, err := ParseToken(text); !errors.Is(err, errToken) {
			t.Errorf("%q: got %+v, %v; want an error that says what is accepted", text, got, err)
		}
	}
}

func FuzzParseToken(f *testing.F) {
	for _, s := range []string{"0/16B3748", "xid:741", "0/1@7-1", "xid:1@7-1", "", "@"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		token, err := ParseToken(text)
		if err != nil {
			return
		}
		again, err := ParseToken(token.String())
		if err != nil || again != token {
			t.Fatalf("%q is %+v, which prints %q, which is %+v, %v", text, token, token.String(), again, err)
		}
	})
}
