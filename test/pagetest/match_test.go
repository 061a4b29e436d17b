package pagetest

import (
	"strings"
	"testing"
)

func lines(text string) []string { return strings.Split(text, "\n") }

func TestMatches(t *testing.T) {
	for _, c := range [][2]string{
		{"a\nb", "a \r\nb\n\n"},
		{"a\n...\nd", "a\nb\nc\nd"},
		{"...\na\n...", "a"},
		{"a … d", "a b c d"},
		{"at 0/19ACE50@7723674361310937699-1", "at 1/A0019ACE@7723674361310900000-1"},
		{`Etag: "65536-5e17ebb7"`, `Etag: "1310721-5e17ebb7"`},
		{`"next":"131072-end","head":"131073-2"`, `"next":"196608-end","head":"196609-2"`},
		{"journal  1.0 to 1.0, up to 0/0", "journal  1.0 to 12.3, up to 0/19ACE50"},
		{"g1  running  1.0     0/19ACE50  0 B    0.0 s", "g1  running  12.0  0/19ACE58  1.5 KiB  0.3 s"},
		{"time=2026-12-26T18:01:16.149Z took=7ms offset=1.0", "time=2031-01-02T03:04:05Z took=1m2.5s offset=3.1"},
		{"Date: Sat, 26 Dec 2026 18:01:19 GMT", "Date: Sun, 03 Jan 2027 08:00:00 GMT"},
		{`"event_id":"6b3000e8eabb0263-00000000019aceb8-0"`, `"event_id":"0b3000e8eabb0263-00000000019acfff-0"`},
		{"a.0000000000040000.0.6b30026d18a1d6b5  4.0  permanent", "a.0000000000050001.0.0000026d18a1d6b5  5.1  permanent"},
		{`"xid": 770`, `"xid": 1204`},
		{"id=a753fc87-6048-4e81-a5fb-7f4c206c5fec", "id=00000000-6048-4e81-a5fb-7f4c206c5fed"},
		{"    lsn\n-----------\n 0/19ACE50", "     lsn\n------------\n 0/119ACE50"},
	} {
		if !Expect(lines(c[0])).Matches(lines(c[1])) {
			t.Errorf("%q does not match %q", c[0], c[1])
		}
	}
}

func TestDiffers(t *testing.T) {
	for _, c := range [][2]string{
		{"", "a"},
		{"a", ""},
		{"a\nb", "b\na"},
		{"a\nb", "a\n\nb"},
		{"a\n...\nb", "a\nb\nc"},
		{"a…c", "a\nc"},
		{"a.c", "abc"},
		{"a:\n  b", "a:\nb"},
		{`"total":88.80`, `"total":88.90`},
		{`"price": 4.5`, `"price": 4.6`},
		{`"price": {"from": 4.5, "to": 5.5}`, `"price": {"from": 4.5, "to": 6.5}`},
		{`"count": 100000`, `"count": 100001`},
		{"HTTP/1.1 200 OK", "HTTP/1.1 201 OK"},
		{"4 documents in 90ms", "5 documents in 90ms"},
		{"timeout: 30s", "timeout: 31s"},
		{"size: 50GiB", "size: 51GiB"},
		{"public.orders/2", "public.orders/3"},
		{"at 0/19ACE50", "at none"},
		{"2026-01-05T09:30:00+00:00", "2026-01-05T09:31:00+00:00"},
		{"2026-01-05 09:30:00+00", "2026-01-06 09:30:00+00"},
		{"2027-01-05T09:30:00Z", "2026-01-05T09:30:00Z"},
	} {
		if Expect(lines(c[0])).Matches(lines(c[1])) {
			t.Errorf("%q matches %q", c[0], c[1])
		}
	}
}

func TestNewerJQKeepsTrailingZeros(t *testing.T) {
	s := Step{Command: "curl x | jq .", Output: []string{`{"a":88.8,"b":[120,100],"c":"4.50"}`}}
	if !sameForJQ(s, []string{`{"a":88.80,"b":[120.00,100],"c":"4.50"}`}) {
		t.Error("the same numbers differ")
	}
	if sameForJQ(s, []string{`{"a":88.08,"b":[120.00,100],"c":"4.50"}`}) {
		t.Error("another number matches")
	}
}

func TestFindIn(t *testing.T) {
	log := lines("a\nb\nc\nd")
	if used, missing := Expect(lines("a\n...\nc")).findIn(log); used != 3 || missing != -1 {
		t.Errorf("in order: used %d, missing %d", used, missing)
	}
	if _, missing := Expect(lines("c\na")).findIn(log); missing != 1 {
		t.Errorf("out of order: missing %d", missing)
	}
}
