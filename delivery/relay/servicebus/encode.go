package servicebus

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/lanternist/lanternist/delivery/relay"
)

// requestHeaderBytes is what the properties may take of the headers of a request. The service accepts about 16 KB, and a
// token can have 10 KB.
const requestHeaderBytes = 5 << 10

// httpHeader matches the names that have a meaning for HTTP or for the service, so that they do not become properties.
var httpHeader = regexp.MustCompile(`(?i)^((accept|content|if|proxy|x-ms|x-forwarded)-.*|accept|age|allow|authorization|brokerproperties|` +
	`cache-control|cookie|date|etag|expires|from|keep-alive|last-modified|location|max-forwards|origin|pragma|range|referer|retry-after|` +
	`server|set-cookie|user-agent|vary|via|warning|www-authenticate)$`)

// brokeredMessage is a message in the form in which the service accepts several.
type brokeredMessage struct {
	Body             string
	BrokerProperties brokerProperties
	UserProperties   map[string]string
}

type brokerProperties struct {
	MessageID string `json:"MessageId"`
	SessionID string `json:"SessionId"`
	Label     string `json:",omitempty"`
}

// encode returns the request for a message. Only the request "Send Message" sets the content type, and it has the
// properties as headers of HTTP. If they cannot be such headers, encode returns "Send Message Batch", which has them in
// its body.
func encode(m *relay.Message) (http.Header, []byte, error) {
	own := brokerProperties{MessageID: identifier(m.ID), SessionID: identifier(m.Key), Label: m.Type}
	text, err := json.Marshal(own)
	if err != nil {
		return nil, nil, err
	}
	broker := ascii(string(text))
	if header, ok := asHeaders(m.Headers, requestHeaderBytes-len(broker)); ok {
		header["BrokerProperties"], header["Content-Type"] = []string{broker}, []string{m.ContentType}
		return header, m.Body, nil
	}
	sent := brokeredMessage{Body: string(m.Body), BrokerProperties: own, UserProperties: map[string]string{}}
	for _, h := range m.Headers {
		sent.UserProperties[h.Name] = h.Value
	}
	body, err := json.Marshal([]brokeredMessage{sent})
	return http.Header{"Content-Type": {"application/vnd.microsoft.servicebus.json"}}, body, err
}

// asHeaders returns properties as headers of HTTP, with the case of their names. It returns false if they need more than
// limit bytes, or if one would not arrive as the same string.
func asHeaders(properties []relay.Header, limit int) (http.Header, bool) {
	header := http.Header{}
	for _, p := range properties {
		if httpHeader.MatchString(p.Name) || strings.ContainsFunc(p.Value, func(r rune) bool { return r < ' ' || r > '~' || r == '\\' }) {
			return nil, false
		}
		if strings.HasSuffix(p.Value, " GMT") { // the service turns a date of HTTP into a time
			return nil, false
		}
		value := `"` + strings.ReplaceAll(p.Value, `"`, `\"`) + `"`
		header[p.Name], limit = []string{value}, limit-len(p.Name)-len(value)
	}
	return header, limit >= 0
}

// ascii escapes the other characters in a JSON text.
func ascii(text string) string {
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(text)) {
		if unit > '~' {
			fmt.Fprintf(&b, `\u%04x`, unit)
		} else {
			b.WriteByte(byte(unit))
		}
	}
	return b.String()
}

// identifier returns a message id or a session id: the text itself, or its SHA-256 if the service does not accept it.
func identifier(text string) string {
	if utf8.RuneCountInString(text) <= 128 {
		return text
	}
	return relay.Digest(text)
}
