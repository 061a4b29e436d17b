package remote

import (
	"crypto/x509"
	"encoding/pem"
)

// certificateName returns a name that the first certificate of a PEM file is valid for. It returns "" if the
// file has no certificate.
func certificateName(data []byte) string {
	block, _ := pem.Decode(data)
	if block == nil {
		return ""
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return ""
	}
	if len(cert.DNSNames) > 0 {
		return cert.DNSNames[0]
	}
	if len(cert.IPAddresses) > 0 {
		return cert.IPAddresses[0].String()
	}
	return cert.Subject.CommonName
}
