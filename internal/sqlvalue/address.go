package sqlvalue

import (
	"net/netip"
	"strings"
)

// parseAddress reads an inet or a cidr. Without a length, the whole address is the network.
func parseAddress(text string) (netip.Prefix, bool) {
	if strings.Contains(text, "/") {
		p, err := netip.ParsePrefix(text)
		return p, err == nil
	}
	a, err := netip.ParseAddr(text)
	return netip.PrefixFrom(a, a.BitLen()), err == nil && a.Zone() == ""
}

// appendAddressKey orders by the family, then by the bits of the network, and then by the whole address.
func appendAddressKey(dst, text []byte) ([]byte, bool) {
	p, ok := parseAddress(string(text))
	if !ok {
		return dst, false
	}
	// The first address and the length order networks as their bits do.
	dst = append(append(dst, byte(p.Addr().BitLen())), p.Masked().Addr().AsSlice()...)
	return append(append(dst, byte(p.Bits())), p.Addr().AsSlice()...), true
}
