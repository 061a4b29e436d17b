package postgres

import (
	"encoding/json"
	"fmt"
	"math"
	"net/netip"
	"strconv"
	"strings"
	"time"
)

// The text of a float depends on extra_float_digits, and that of a time on DateStyle and TimeZone. So sort values and
// values of facets leave the server in their binary form, written in hexadecimal digits.

// sqlReal is the type of a score.
const sqlReal = "real"

var sendFunctions = map[string]string{
	sqlReal: "float4send", sqlFloat: "float8send", sqlDate: "date_send", sqlTimestamp: "timestamp_send", sqlTimestampTZ: "timestamptz_send",
}

// sendable returns a text expression for a value, which receive reads.
func sendable(value, typ string) string {
	if send, ok := sendFunctions[typ]; ok {
		return fmt.Sprintf("pg_catalog.encode(pg_catalog.%s(%s), 'hex')", send, value)
	}
	return "(" + value + ")::text"
}

// postgresEpoch is the Unix time from which Postgres counts days and microseconds.
const postgresEpoch = 946_684_800

// receive returns a value of sendable as a float64, a time.Time in UTC, or a string.
func receive(text, typ string) (any, error) {
	if _, binary := sendFunctions[typ]; !binary {
		return text, nil
	}
	bits, err := strconv.ParseUint(text, 16, 64)
	if err != nil {
		return nil, err
	}
	switch {
	case typ == sqlReal:
		return float64(math.Float32frombits(uint32(bits))), nil
	case typ == sqlFloat:
		return math.Float64frombits(bits), nil
	case typ == sqlDate && int32(bits) == math.MaxInt32, int64(bits) == math.MaxInt64:
		return "infinity", nil
	case typ == sqlDate && int32(bits) == math.MinInt32, int64(bits) == math.MinInt64:
		return "-infinity", nil
	case typ == sqlDate:
		return time.Unix(postgresEpoch+int64(int32(bits))*86400, 0).UTC(), nil
	}
	return time.Unix(postgresEpoch+int64(bits)/1e6, int64(bits)%1e6*1000).UTC(), nil
}

// inputText returns a value of receive as Postgres reads it, without loss.
func inputText(value any) string {
	switch v := value.(type) {
	case float64:
		if math.IsInf(v, 0) {
			return strings.TrimPrefix(fmt.Sprint(v), "+") + "inity"
		}
		return strconv.FormatFloat(v, 'g', -1, 64)
	case time.Time:
		return sqlTime(v)
	}
	return fmt.Sprint(value)
}

// facetValue returns a value of sendable as JSON, in the form that Elasticsearch gives it. timeValue encodes a time.
func facetValue(text, typ string, timeValue func(time.Time) []byte) (json.RawMessage, error) {
	value, err := receive(text, typ)
	if err != nil {
		return nil, err
	}
	switch v := value.(type) {
	case time.Time:
		return timeValue(v), nil
	case float64:
		if !math.IsInf(v, 0) && !math.IsNaN(v) {
			return json.Marshal(v)
		}
	}
	text = inputText(value)
	switch {
	case typ == sqlInet:
		network, err := netip.ParsePrefix(text)
		if err != nil {
			return nil, err
		}
		if addr := network.Addr(); addr.Is4In6() && network.Bits() >= 96 {
			network = netip.PrefixFrom(addr.Unmap(), network.Bits()-96)
		}
		if text = network.String(); network.IsSingleIP() {
			text = network.Addr().String()
		}
	case typ != sqlText && text != "NaN" && !strings.HasSuffix(text, "nfinity"):
		return json.RawMessage(text), nil // a number or a boolean
	}
	return json.Marshal(text)
}
