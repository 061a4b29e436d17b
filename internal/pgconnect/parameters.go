package pgconnect

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
)

// libpqParameters are parameters of libpq that pgx would send to the server. A parameter with a list is accepted only
// with the values of the list, because any other value requires something that is not supported.
var libpqParameters = map[string][]string{
	"gssencmode": {"disable", "prefer"}, "gsslib": nil, "gssdelegation": {"0"},
	"sslcompression": {"0"}, "ssl_min_protocol_version": {"", "TLSv1", "TLSv1.1", "TLSv1.2"},
	"load_balance_hosts": {"disable"}, "fallback_application_name": nil, "ssl_max_protocol_version": {"", "TLSv1.3"},
	"hostaddr": {""}, "sslcrl": {""}, "sslcrldir": {""}, "requirepeer": {""},
}

// takeParameters removes libpqParameters from those that are sent to the server.
func takeParameters(params map[string]string) error {
	var problems []error
	for _, name := range slices.Sorted(maps.Keys(params)) {
		accepted, known := libpqParameters[name]
		if !known {
			continue
		}
		if accepted != nil && !slices.Contains(accepted, params[name]) {
			fix := "remove it"
			if others := strings.TrimSpace(strings.Join(accepted, " ")); others != "" {
				fix += ", or use one of: " + others
			}
			problems = append(problems, fmt.Errorf("%s=%s is not supported: %s", name, params[name], fix))
		}
		if name == "fallback_application_name" && params["application_name"] == "" {
			params["application_name"] = params[name]
		}
		delete(params, name)
	}
	return errors.Join(problems...)
}

// takeDialer removes libpq's parameters for TCP, and returns a dialer with them. By default it detects within a minute
// that a server has disappeared without closing the connection, also while a long statement runs.
func takeDialer(params map[string]string) (*net.Dialer, error) {
	var problems []error
	take := func(name, absent string) int {
		text := cmp.Or(strings.TrimSpace(params[name]), absent)
		delete(params, name)
		n, err := strconv.ParseInt(text, 10, 32)
		if err != nil {
			problems = append(problems, fmt.Errorf("%s=%s is not supported: remove it, or use a whole number", name, text))
		}
		return max(0, int(n))
	}
	const secondsMax, countMax = 32767, 127 // Linux would keep its own setting instead of a larger value
	d := &net.Dialer{
		KeepAlive: -1, // without Enable
		KeepAliveConfig: net.KeepAliveConfig{
			Enable:   take("keepalives", "1") != 0,
			Idle:     time.Duration(min(take("keepalives_idle", "15"), secondsMax)) * time.Second,
			Interval: time.Duration(min(take("keepalives_interval", "10"), secondsMax)) * time.Second,
			Count:    min(take("keepalives_count", "4"), countMax),
		},
	}
	if millis := take("tcp_user_timeout", "0"); millis > 0 {
		setUserTimeout(d, millis)
	}
	return d, errors.Join(problems...)
}
